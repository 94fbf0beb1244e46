import { execFile, execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDir } from '../lab/layout.ts';
import { requireTier } from './require-tier.ts';

const version = process.env['KONVERGE_ANSIBLE_VERSION'] ?? '2.17.6';
// A conda environment cannot be moved, so it is not one of the lab's artefacts.
const prefix = join(cacheDir, `ansible-core-${version}`);

const install = `
[ ! -e "$1/complete" ] || exit 0
rm -rf "$1"
MAMBA_ROOT_PREFIX=$1.mamba micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge \\
  --prefix "$1" "ansible-core=$2" python=3.12
rm -rf "$1.mamba"
touch "$1/complete"
`;

/** Installs conda-forge's ansible-core if it is missing, and returns the folder of its programs. */
export function installAnsible(): string {
  requireTier('servers', 'Ansible');
  if (!existsSync(join(prefix, 'complete'))) {
    mkdirSync(cacheDir, { recursive: true });
    execFileSync('flock', [`${prefix}.lock`, 'sh', '-ec', install, 'sh', prefix, version]);
  }
  return join(prefix, 'bin');
}

/** The variables with which a program finds and can start Ansible. */
export const ansibleEnvironment = () => ({ PATH: `${process.env['PATH']}:${installAnsible()}`, LC_ALL: 'C.UTF-8' });

/** Runs a program of ansible-core, or its `python`, and returns its stdout. Rejects with `stdout` and `stderr` if it fails. */
export async function runAnsible(
  program: 'ansible' | 'ansible-inventory' | 'ansible-playbook' | 'ansible-vault' | 'python',
  args: readonly string[],
  { cwd, env, input }: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv; readonly input?: string } = {},
): Promise<string> {
  const running = promisify(execFile)(join(installAnsible(), program), args, {
    cwd,
    env: { ...process.env, ...ansibleEnvironment(), ...env },
    maxBuffer: 2 ** 28,
  });
  running.child.stdin?.end(input);
  return (await running).stdout;
}
