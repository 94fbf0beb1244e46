import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';

const folder = '/usr/local/lib/konverge-test/sudo-rs';

// Debian 12 has no sudo-rs package, but can run the one from Debian 13.
const fetch = `
set -eu
[ ! -x ${folder}/sudo ] || exit 0
work=$(mktemp -d) && trap 'rm -rf "$work"' EXIT
sh ${resolve(import.meta.dirname, '../../lab/recipes/apt-sources.sh')} "$work" trixie "$(dpkg --print-architecture)"
cd "$work" && APT_CONFIG=$work/apt.conf apt-get -q download sudo-rs && dpkg-deb -x sudo-rs_*.deb .
mkdir -p ${folder} && install -o root -m 4755 usr/bin/sudo-rs ${folder}/new && mv ${folder}/new ${folder}/sudo
`;

/** Returns a directory in which `sudo` is sudo-rs, as on Ubuntu since 25.10. Downloads it once per machine. */
export function sudoRs(): string {
  const run = spawnSync('sh', ['-c', fetch], { encoding: 'utf8' });
  if (run.status !== 0) throw new Error(`cannot install sudo-rs:\n${run.stdout}${run.stderr}`);
  return folder;
}
