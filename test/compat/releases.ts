// Builds the last release from the git history.

import { execFile, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../architecture/imports.ts';
import { cacheDir } from '../lab/layout.ts';
import { requiresAllTests } from '../lab/requirements.ts';

/** The commit that the checkout is compared with. See "Making a release" in docs/maintaining.md. */
export const lastRelease = '962a6bba';

/** False in a shallow clone, and in a tree without history. @throws Error instead, where no test may be skipped */
export function hasLastRelease(): boolean {
  const isFound = spawnSync('git', ['cat-file', '-e', `${lastRelease}^{tree}`], { cwd: root }).status === 0;
  if (!isFound && requiresAllTests())
    throw new Error(`git cannot read the release ${lastRelease}: fetch the whole history, and check safe.directory`);
  return isFound;
}

const build = `
[ ! -e built ] || exit 0
rm -rf konverge
mkdir konverge
git -C "$1" archive --output "$PWD/source.tar" "$2"
tar -xmf source.tar -C konverge --anchored --exclude test
rm source.tar
ln -s "$1/node_modules" konverge/node_modules
(cd konverge && "$3" --import tsx scripts/build/build.ts)
touch built
`;

/** Returns the folder of the built release. It uses the checkout's node_modules, so it is cached for each checkout. */
export async function buildLastRelease(): Promise<string> {
  const dependencies = hash('sha256', root + readFileSync(join(root, 'package-lock.json'), 'utf8')).slice(0, 16);
  const cwd = join(cacheDir, `release-${lastRelease}-${dependencies}`);
  mkdirSync(cwd, { recursive: true });
  await promisify(execFile)('flock', ['.', 'sh', '-ec', build, 'sh', root, lastRelease, process.execPath], { cwd });
  return join(cwd, 'konverge');
}
