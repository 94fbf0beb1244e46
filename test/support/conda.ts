import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../lab/layout.ts';

const install = `
prefix=$1; shift
[ ! -e "$prefix/complete" ] || exit 0
rm -rf "$prefix"
MAMBA_ROOT_PREFIX=$prefix.mamba micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge \\
  --prefix "$prefix" "$@"
rm -rf "$prefix.mamba"
touch "$prefix/complete"
`;

/** Returns the folder of an environment with conda-forge's packages, and creates it with `args` if it is missing. */
export function condaEnvironment(name: string, args: readonly string[], parent = cacheDir): string {
  // A conda environment cannot be moved, so it is not one of the lab's artefacts.
  const prefix = join(parent, name);
  if (!existsSync(join(prefix, 'complete'))) {
    mkdirSync(parent, { recursive: true });
    execFileSync('flock', [`${prefix}.lock`, 'sh', '-ec', install, 'sh', prefix, ...args]);
  }
  return prefix;
}
