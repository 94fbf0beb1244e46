import { execFile, execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDir } from '../lab/layout.ts';
import { requireTier } from './require-tier.ts';

const chosenVersion = process.env['KONVERGE_ANSIBLE_VERSION'];
const defaultVersion = chosenVersion ?? '2.17.6';
/** One version from before and one from after the changes of ansible-core 2.19. */
export const ansibleVersions = chosenVersion === undefined ? [defaultVersion, '2.20.3'] : [chosenVersion];

const install = `
[ ! -e "$1/complete" ] || exit 0
rm -rf "$1"
MAMBA_ROOT_PREFIX=$1.mamba micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge \\
  --prefix "$1" "ansible-core=$2" python=3.12
rm -rf "$1.mamba"
touch "$1/complete"
`;

/** Installs conda-forge's ansible-core if it is missing, and returns the folder of its programs. */
export function installAnsible(version = defaultVersion): string {
  requireTier('servers', 'Ansible');
  // A conda environment cannot be moved, so it is not one of the lab's artefacts.
  const prefix = join(cacheDir, `ansible-core-${version}`);
  if (!existsSync(join(prefix, 'complete'))) {
    mkdirSync(cacheDir, { recursive: true });
    execFileSync('flock', [`${prefix}.lock`, 'sh', '-ec', install, 'sh', prefix, version]);
  }
  return join(prefix, 'bin');
}

// A test may stub PATH with the folder of another version.
const originalPath = process.env['PATH'];

/** The variables with which a program finds and can start Ansible. */
export const ansibleEnvironment = (version?: string) => ({
  PATH: `${originalPath}:${installAnsible(version)}`,
  LC_ALL: 'C.UTF-8',
});

/** Runs a program of ansible-core, or its `python`, and returns its stdout. Rejects with `stdout` and `stderr` if it fails. */
export async function runAnsible(
  program: 'ansible' | 'ansible-inventory' | 'ansible-playbook' | 'ansible-vault' | 'python',
  args: readonly string[],
  {
    cwd,
    env,
    input,
    version,
  }: {
    readonly version?: string;
    readonly cwd?: string;
    readonly env?: NodeJS.ProcessEnv;
    readonly input?: string;
  } = {},
): Promise<string> {
  const running = promisify(execFile)(join(installAnsible(version), program), args, {
    cwd,
    env: { ...process.env, ...ansibleEnvironment(version), ...env },
    maxBuffer: 2 ** 28,
  });
  running.child.stdin?.end(input);
  return (await running).stdout;
}
