import { existsSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const coreutils = `[ base64 basename cat chgrp chmod chown cksum comm cp cut date dd df dirname du echo env expr false fold head id
install ln ls md5sum mkdir mkfifo mktemp mv nice nl nohup nproc od paste printenv printf pwd readlink realpath rm rmdir seq sha1sum
sha256sum sha512sum sleep sort split stat stty sync tac tail tee test timeout touch tr true truncate uname uniq wc whoami yes`;

/** What every Debian system has beside coreutils, also a minimal container. */
const otherBasePrograms = 'sh awk cmp diff find flock getent grep gzip hostname sed setsid tar xargs';

/** The only programs that a unit test finds on PATH, apart from Node and the shells under test. */
const basePrograms: readonly string[] = `${coreutils} ${otherBasePrograms}`.split(/\s+/);

const locate = (name: string): string | undefined =>
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find(existsSync);

/** Links the base programs, Node and these shells into `folder`. On a system without dash, sh takes its place. */
export function linkBasePrograms(folder: string, shells: readonly string[]): void {
  symlinkSync(process.execPath, join(folder, 'node'));
  for (const name of [...basePrograms, ...shells]) {
    const program = locate(name) ?? (name === 'dash' ? locate('sh') : undefined);
    if (program !== undefined) symlinkSync(program, join(folder, name));
  }
}
