import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { Command } from '../../lib/cli/program.ts';
import type { SshSettings } from '../../lib/index.ts';
import { root } from '../architecture/imports.ts';
import { type CommandOutput, runInProcess } from './in-process.ts';
import { installIn } from './install-package.ts';

/** A test host, which is a name for a port on this machine. */
export interface LoopbackHost extends Pick<SshSettings, 'port' | 'user' | 'identity' | 'knownHosts'> {
  readonly name: string;
  readonly groups: readonly string[];
}

/** Creates a directory with a hosts.ts for these hosts, all at 127.0.0.1 and without vars. The caller removes it. */
export function createLoopbackInventory(hosts: readonly LoopbackHost[]): { readonly file: string; remove(): void } {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-hosts-'));
  installIn(folder);
  const entries = hosts.map(({ name, groups: _groups, ...ssh }, i) => [
    name,
    { address: `10.9.${Math.floor(i / 250)}.${(i % 250) + 1}`, ssh: { host: '127.0.0.1', ...ssh } },
  ]);
  const names = [...new Set(hosts.flatMap(({ groups }) => groups))];
  const groups = names.map((group) => [
    group,
    hosts.filter((host) => host.groups.includes(group)).map(({ name }) => name),
  ]);
  const file = join(folder, 'hosts.ts');
  writeFileSync(
    file,
    `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('.', z.strictObject({})),
  hosts: ${JSON.stringify(Object.fromEntries(entries))},
  groups: ${JSON.stringify(Object.fromEntries(groups))},
});
`,
  );
  return { file, remove: () => rmSync(folder, { recursive: true }) };
}

export interface Program {
  readonly child: ChildProcessByStdio<null, Readable, Readable>;
  readonly stdout: () => string;
  readonly stderr: () => string;
  readonly ended: Promise<{ readonly code: number | null; readonly stdout: string; readonly stderr: string }>;
}

/** Starts a built-in playbook as a separate process, without a terminal. */
export function spawnPlaybook(playbook: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
  const child = spawn(process.execPath, ['--import', 'tsx', join(root, 'playbooks', playbook), ...args], {
    cwd: root,
    env: { ...process.env, NO_COLOR: undefined, FORCE_COLOR: undefined, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const ended = once(child, 'close').then(() => ({ code: child.exitCode, stdout, stderr }));
  return { child, stdout: () => stdout, stderr: () => stderr, ended };
}

export const execPlaybook = (playbook: string, args: readonly string[], env?: NodeJS.ProcessEnv): Program['ended'] =>
  spawnPlaybook(playbook, args, env).ended;

/** Runs a command in this process. */
export const callCommand = (command: Command, args: readonly string[], playbook = 'exec.ts'): Promise<CommandOutput> =>
  runInProcess(command, { folder: root, file: join(root, 'playbooks', playbook), args });
