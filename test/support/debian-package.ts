import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../lab/layout.ts';
import { requireTier } from './require-tier.ts';

const unpack = `
[ ! -e root ] || exit 0
apt-get -qq download "$1" || { apt-get -qq update && apt-get -qq download "$1"; }
dpkg-deb -x ./*.deb unpacked
mv unpacked root
`;

/** Returns a folder with the files of a Debian package whose installation would affect other tests. */
export function unpackedPackage(name: string): string {
  requireTier('sandbox', 'a Debian package');
  const cwd = join(cacheDir, `unpacked-${name}`);
  mkdirSync(cwd, { recursive: true });
  execFileSync('flock', ['.', 'sh', '-ec', unpack, 'sh', name], { cwd, stdio: 'pipe' });
  return join(cwd, 'root');
}
