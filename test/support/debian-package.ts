import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../lab/layout.ts';
import { requireTier } from './require-tier.ts';

const unpack = `
[ ! -e root ] || exit 0
if [ $# -gt 1 ]; then sh "$3" "$PWD/apt" "$2" "$(dpkg --print-architecture)"; export APT_CONFIG="$PWD/apt/apt.conf"; fi
apt-get -qq download "$1" || { apt-get -qq update && apt-get -qq download "$1"; }
dpkg-deb -x ./*.deb unpacked
mv unpacked root
`;

const writeSources = join(import.meta.dirname, '../lab/recipes/apt-sources.sh');

/** Returns a folder with the files of a Debian package whose installation would affect other tests, or of a newer suite. */
export function unpackedPackage(name: string, suite?: string): string {
  requireTier('sandbox', 'a Debian package');
  const cwd = join(cacheDir, ['unpacked', name, suite ?? []].flat().join('-'));
  mkdirSync(cwd, { recursive: true });
  execFileSync('flock', ['.', 'sh', '-ec', unpack, 'sh', name, ...(suite === undefined ? [] : [suite, writeSources])], {
    cwd,
    stdio: 'pipe',
  });
  return join(cwd, 'root');
}
