// The programs that start.ts compares. Each function that it returns runs one of them, and throws if that fails.
import { execFile } from 'node:child_process';
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';
import { ansibleEnvironment, installAnsible } from '../../support/ansible.ts';
import { installIn } from '../../support/install-package.ts';
import type { Sshd } from '../../support/sshd.ts';
import { checkOut, root } from '../comparison.ts';
import { konvergePlaybook, resourceCount } from './workload.ts';

export async function run(cwd: string, program: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { cwd, maxBuffer: 2 ** 28 })).stdout;
}

/** The controller's CPU time in milliseconds, without child processes, and its peak memory in megabytes. */
const usage = z.object({ cpu: z.number(), memory: z.number() });
export type Usage = z.output<typeof usage>;

const inventory = `import { readFileSync, writeFileSync } from 'node:fs';
import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.looseObject({})),
  hosts: JSON.parse(readFileSync('hosts.json', 'utf8')),
  groups: { web: ['host0'] },
});
process.on('exit', () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  writeFileSync('usage.json', JSON.stringify({ cpu: (userCPUTime + systemCPUTime) / 1000, memory: maxRSS / 1024 }));
});
`;

export interface Installed {
  readonly program: string;
  /** The project in which `playbook` runs. */
  readonly project: string;
  /** Creates an empty project that has installed the package. */
  createProject(): string;
  /** Runs the playbook with one inventory entry for each of `hosts`, which may repeat a server. */
  playbook(hosts: readonly Sshd[], ...flags: readonly string[]): Promise<Usage>;
  /** Appends a comment to the playbook, so that the next run compiles and checks it again. */
  edit(): void;
  /** Creates a cluster project, and returns a function that runs tsc in it. */
  prepareTsc(): Promise<() => Promise<unknown>>;
}

interface InstallOptions {
  readonly work: string;
  /** The folder that the playbook manages. */
  readonly files: string;
}

/** Packs a commit, and unpacks it below `work` as npm would install it. The dependencies are those of this checkout. */
export async function install(commit: string, { work, files }: InstallOptions): Promise<Installed> {
  const folder = mkdtempSync(join(work, 'package-'));
  const checkout = checkOut(commit);
  const flags = ['--silent', '--pack-destination', folder];
  const archive = (await run(checkout.folder, 'npm', 'pack', ...flags).finally(checkout.remove)).trim();
  const konverge = join(folder, 'node_modules/konverge');
  mkdirSync(konverge, { recursive: true });
  await run(konverge, 'tar', '-xzf', join(folder, archive), '--strip-components=1', '--no-same-owner');
  symlinkSync(join(root, 'node_modules'), join(konverge, 'node_modules'));
  const program = join(konverge, 'dist/program.js');
  const createProject = (): string => {
    const project = mkdtempSync(join(folder, 'project-'));
    installIn(project, konverge);
    return project;
  };
  const plain = createProject();
  for (const name of ['playbooks', 'group_vars', 'node_modules/.bin']) mkdirSync(join(plain, name));
  symlinkSync(program, join(plain, 'node_modules/.bin/konverge'));
  symlinkSync(join(root, 'node_modules/.bin/tsx'), join(plain, 'node_modules/.bin/tsx'));
  copyFileSync(join(konverge, 'starter/plain/tsconfig.json'), join(plain, 'tsconfig.json'));
  // As in a new project, the hosts record what is declared. Earlier releases reject the setting.
  if (existsSync(join(konverge, 'lib/engine/undeclared')))
    writeFileSync(join(plain, 'package.json'), JSON.stringify({ type: 'module', konverge: { id: 'bench' } }));
  writeFileSync(join(plain, 'hosts.ts'), inventory);
  writeFileSync(join(plain, 'playbooks/site.ts'), konvergePlaybook(files));
  return {
    program,
    project: plain,
    createProject,
    async playbook(hosts, ...args) {
      writeFileSync(join(plain, 'hosts.json'), JSON.stringify(Object.fromEntries(hosts.map(toEntry))));
      const output = await run(plain, process.execPath, program, 'site', ...args);
      if (!new RegExp(`^total +${hosts.length * resourceCount} +0 `, 'm').test(output))
        throw new Error(`expected a run without changes:\n${output.slice(-2000)}`);
      return usage.parse(JSON.parse(readFileSync(join(plain, 'usage.json'), 'utf8')));
    },
    edit: () => appendFileSync(join(plain, 'playbooks/site.ts'), '// edited\n'),
    async prepareTsc() {
      const cluster = createProject();
      await run(cluster, process.execPath, program, 'init', '.');
      return () => run(cluster, join(root, 'node_modules/.bin/tsc'));
    },
  };
}

/** How to log in as root to a port of 127.0.0.1. */
export type Login = Pick<Sshd, 'port' | 'key' | 'knownHosts'>;

export function toEntry({ port, key: identity, knownHosts }: Login, i: number) {
  const address = `127.9.${Math.floor(i / 250)}.${(i % 250) + 1}`;
  return [`host${i}`, { address, ssh: { host: '127.0.0.1', user: 'root', port, identity, knownHosts } }] as const;
}

/** Runs `ssh HOST true` for all hosts in parallel. */
export const sshTrue = (hosts: readonly Sshd[]): Promise<unknown> =>
  Promise.all(
    hosts.map(({ port, key, knownHosts }) =>
      run('/', 'ssh', '-p', `${port}`, '-i', key, '-o', `UserKnownHostsFile=${knownHosts}`, 'root@127.0.0.1', 'true'),
    ),
  );

export interface AnsibleOptions {
  /** Another ansible-playbook than that of the tests. */
  readonly program?: string;
  /** The interpreter on the hosts. */
  readonly python?: string;
  readonly env?: NodeJS.ProcessEnv;
}

/** Returns a function that runs ansible-playbook with pipelining, and expects `recap` for each host. */
export function prepareAnsible(
  hosts: readonly Login[],
  work: string,
  playbook: string,
  recap: string,
  options: AnsibleOptions = {},
): () => Promise<void> {
  const { program = join(installAnsible(), 'ansible-playbook'), python = join(installAnsible(), 'python') } = options;
  const entries = hosts.map(({ port, key, knownHosts }, i) => [
    `host${i}`,
    {
      ansible_host: '127.0.0.1',
      ansible_port: port,
      ansible_user: 'root',
      ansible_ssh_private_key_file: key,
      ansible_ssh_common_args: `-o UserKnownHostsFile=${knownHosts}`,
      ansible_python_interpreter: python,
    },
  ]);
  writeFileSync(join(work, 'hosts.json'), JSON.stringify({ all: { hosts: Object.fromEntries(entries) } }));
  writeFileSync(join(work, 'site.yml'), playbook);
  const env = {
    ANSIBLE_PIPELINING: 'true',
    ANSIBLE_HOME: work,
    ANSIBLE_REMOTE_TEMP: join(work, 'remote'),
    ...options.env,
  };
  return async () => {
    const { stdout: output } = await promisify(execFile)(program, ['-i', 'hosts.json', 'site.yml'], {
      cwd: work,
      env: { ...process.env, ...ansibleEnvironment(), ...env },
    });
    if (output.match(new RegExp(recap, 'g'))?.length !== hosts.length)
      throw new Error(`expected ${recap}:\n${output.slice(-2000)}`);
  };
}
