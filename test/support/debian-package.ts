import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../lab/layout.ts';
import { requireTier } from './require-tier.ts';

const unpack = `
name=$1 suite=$2 write_sources=$3
[ ! -e "$name" ] || exit 0
sh "$write_sources" "$PWD/.apt" "$suite" "$(dpkg --print-architecture)"
APT_CONFIG=$PWD/.apt/apt.conf apt-get -qq download "$name"
dpkg-deb -x "$name"_*.deb "$name.new"
rm "$name"_*.deb
mv "$name.new" "$name"
`;

const writeSources = join(import.meta.dirname, '../lab/recipes/apt-sources.sh');

/**
 * Returns a folder with the files of a Debian package whose installation would affect other tests, or whose version
 * matters. The default suite is Debian 12, whichever Debian this machine has.
 */
export function unpackedPackage(name: string, suite = 'bookworm'): string {
  requireTier('sandbox', 'a Debian package');
  const cwd = join(cacheDir, `unpacked-${suite}`);
  mkdirSync(cwd, { recursive: true });
  execFileSync('flock', ['.', 'sh', '-ec', unpack, 'sh', name, suite, writeSources], { cwd, stdio: 'pipe' });
  return join(cwd, name);
}
