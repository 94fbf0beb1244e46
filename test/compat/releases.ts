// Builds earlier releases from the git history.

import { execFile, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../architecture/imports.ts';
import { cacheDir } from '../lab/layout.ts';

/** False in a shallow clone, and in a tree without history. */
export const isInHistory = (commit: string): boolean =>
  spawnSync('git', ['cat-file', '-e', `${commit}^{tree}`], { cwd: root }).status === 0;

const build = `
[ ! -e built ] || exit 0
rm -rf konverge
mkdir konverge
git -C "$1" archive --output "$PWD/source.tar" "$2"
tar -xmf source.tar -C konverge --anchored --exclude test
rm source.tar
ln -s "$1/node_modules" konverge/node_modules
script=scripts/build/build.ts
# Releases up to 0.12.0 have it one level higher.
[ -e "konverge/$script" ] || script=build/build.ts
(cd konverge && "$3" --import tsx "$script")
touch built
`;

/** Returns the folder of a built release. It uses the checkout's node_modules, so it is cached for each checkout. */
export async function buildRelease(commit: string): Promise<string> {
  const dependencies = hash('sha256', root + readFileSync(join(root, 'package-lock.json'), 'utf8')).slice(0, 16);
  const cwd = join(cacheDir, `release-${commit}-${dependencies}`);
  mkdirSync(cwd, { recursive: true });
  await promisify(execFile)('flock', ['.', 'sh', '-ec', build, 'sh', root, commit, process.execPath], { cwd });
  return join(cwd, 'konverge');
}
