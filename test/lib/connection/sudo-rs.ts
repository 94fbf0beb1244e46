import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';

const folder = '/usr/local/lib/konverge-test/sudo-rs';

// Of Debian 13: 12 has none, and runs it.
const fetch = `
set -eu
[ ! -x ${folder}/sudo ] || exit 0
work=$(mktemp -d) && trap 'rm -rf "$work"' EXIT
sh ${resolve(import.meta.dirname, '../../lab/recipes/apt-sources.sh')} "$work" trixie "$(dpkg --print-architecture)"
cd "$work" && APT_CONFIG=$work/apt.conf apt-get -q download sudo-rs && dpkg-deb -x sudo-rs_*.deb .
mkdir -p ${folder} && install -o root -m 4755 usr/bin/sudo-rs ${folder}/new && mv ${folder}/new ${folder}/sudo
`;

/** A folder where sudo is sudo-rs, as on Ubuntu since 25.10; made once on each machine. @throws Error saying what apt said */
export function sudoRs(): string {
  const run = spawnSync('sh', ['-c', fetch], { encoding: 'utf8' });
  if (run.status !== 0) throw new Error(`sudo-rs could not be had:\n${run.stdout}${run.stderr}`);
  return folder;
}
