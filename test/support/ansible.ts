import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { condaEnvironment } from './conda.ts';
import { requireTier } from './require-tier.ts';

const chosenVersion = process.env['KONVERGE_ANSIBLE_VERSION'];
const defaultVersion = chosenVersion ?? '2.17.6';
/** One version from before and one from after the changes of ansible-core 2.19. */
export const ansibleVersions = chosenVersion === undefined ? [defaultVersion, '2.20.3'] : [chosenVersion];

/** Installs conda-forge's ansible-core if it is missing, and returns the folder of its programs. */
export function installAnsible(version = defaultVersion): string {
  requireTier('servers', 'Ansible');
  return join(condaEnvironment(`ansible-core-${version}`, [`ansible-core=${version}`, 'python=3.12']), 'bin');
}

/** Installs conda-forge's `ansible`, which is ansible-core 2.20 with the community's collections, and returns the folder of its programs. */
export function installAnsibleWithCollections(): string {
  requireTier('servers', 'Ansible');
  return join(condaEnvironment('ansible-13.4.0', ['ansible=13.4.0', 'python=3.12']), 'bin');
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
