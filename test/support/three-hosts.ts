import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { playbookCommand } from '../../lib/cli/main.ts';
import { root } from '../architecture/imports.ts';
import { type CommandOutput, runInProcess } from './in-process.ts';
import { installIn } from './install-package.ts';
import { findPids, kill, prepareMachine, type Sshd, startSshd } from './sshd.ts';
import { threePlaybook } from './three-playbook.ts';

/** Three local hosts, each with its own sshd and lock, and a playbook for them. */
export interface ThreeHosts {
  /** The directory in which the playbook writes `HOST/FILE`. */
  readonly outputDir: string;
  /** The command line that the role `slow` runs. It is unique on this machine. */
  readonly sleepCommand: string;
  readonly folder: string;
  /** Ends the current sleeps of the role `slow`, which then continues. */
  wake(): void;
  /** Runs the playbook in this process. This is fast, but the inventory module is loaded only once. */
  runInProcess(...args: readonly string[]): Promise<CommandOutput>;
  /** Runs the playbook in a child process. */
  run(...args: readonly string[]): Promise<CommandOutput>;
  /** Starts the playbook in a child process. */
  start(...args: readonly string[]): RunningPlaybook;
  /** Deletes the output and the journals. */
  reset(): void;
  remove(): Promise<void>;
}

export interface RunningPlaybook {
  readonly child: ChildProcess;
  readonly ended: Promise<CommandOutput>;
}

const names = ['h1', 'h2', 'h3'];

export async function startThreeHosts(): Promise<ThreeHosts> {
  prepareMachine();
  const folder = mkdtempSync(join(tmpdir(), 'konverge-three-'));
  const outputDir = join(folder, 'output');
  const pause = `60.${String(process.pid).padStart(7, '0')}`;
  const sshds = await Promise.all(names.map(() => startSshd({ ownRun: true })));
  installIn(folder);
  writeFileSync(join(folder, 'hosts.ts'), hostsFile(sshds));
  writeFileSync(join(folder, 'three.ts'), playbookFile(outputDir, pause));
  const start = (...args: readonly string[]): RunningPlaybook => startIn(folder, args);
  const reset = (): void => {
    for (const path of [outputDir, join(folder, '.konverge')]) rmSync(path, { recursive: true, force: true });
    mkdirSync(outputDir);
  };
  reset();
  return {
    outputDir,
    sleepCommand: `sleep ${pause}`,
    // SIGPIPE is the only signal that a shell does not report, and its reader may already be gone.
    wake: () => findPids(`sleep ${pause}`).forEach((pid) => kill(pid, 'SIGPIPE')),
    folder,
    start,
    run: (...args) => start(...args).ended,
    runInProcess: (...args) =>
      runInProcess(playbookCommand(threePlaybook(outputDir, pause)), { folder, file: join(folder, 'three.ts'), args }),
    reset,
    async remove() {
      await Promise.all(sshds.map((sshd) => sshd.remove()));
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

function startIn(folder: string, args: readonly string[]): RunningPlaybook {
  const env = { ...process.env, NO_COLOR: '1' };
  const child = spawn(process.execPath, ['--import', 'tsx', 'three.ts', ...args], {
    cwd: folder,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const ended = new Promise<CommandOutput>((done) => child.on('close', (code) => done({ code, stdout, stderr })));
  return { child, ended };
}

/** Lists all files in the output directory as `HOST/FILE`, including any temporary files. */
export const listFiles = (outputDir: string): readonly string[] =>
  existsSync(outputDir)
    ? readdirSync(outputDir, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name).slice(outputDir.length + 1))
        .toSorted()
    : [];

/** Adds the host `spare`, which is in no group, to the inventory. Returns a function that removes it again. */
export function addSpareHost(folder: string): () => void {
  const path = join(folder, 'hosts.ts');
  const before = readFileSync(path, 'utf8');
  writeFileSync(path, before.replace('hosts: {', "hosts: { spare: { address: '10.9.0.9' }, "));
  return () => writeFileSync(path, before);
}

export const read = (path: string): string => readFileSync(path, 'utf8');

const hostsFile = (sshds: readonly Sshd[]): string => `import { defineInventory, groupVars } from 'konverge';
import { vars } from ${JSON.stringify(join(root, 'test/support/three-playbook.ts'))};
export const inventory = defineInventory({
  vars: groupVars('.', vars),
  hosts: ${JSON.stringify(
    Object.fromEntries(
      sshds.map(({ port, key, knownHosts }, i) => [
        names[i],
        { address: `10.9.0.${i + 1}`, ssh: { host: '127.0.0.1', port, user: 'root', identity: key, knownHosts } },
      ]),
    ),
  )},
  groups: { three: ${JSON.stringify(names)} },
});
`;

const playbookFile = (outputDir: string, pause: string): string => `import { main } from 'konverge';
import { threePlaybook } from ${JSON.stringify(join(root, 'test/support/three-playbook.ts'))};
await main(import.meta, threePlaybook(${JSON.stringify(outputDir)}, ${JSON.stringify(pause)}));
`;
