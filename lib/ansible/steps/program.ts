// Starts ansible-playbook.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join, parse, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { resolveWithin, yieldToEventLoop } from '../../core/async.ts';
import { badInput } from '../../core/errors.ts';
import { readInputFile } from '../../core/input-file.ts';
import { sh } from '../../script/sh.ts';
import { addPluginFolder } from '../config.ts';
import { type AnsibleEvent, parseEvent } from './events.ts';

/** @throws BadInput */
export function findAnsiblePlaybook(): string {
  const candidates = (process.env['PATH'] ?? '').split(delimiter).map((folder) => resolve(folder, 'ansible-playbook'));
  const program = candidates.find((path) => existsSync(path));
  if (program !== undefined) return program;
  throw badInput('this step needs ansible-playbook, which is not on PATH', {
    fix: 'install ansible-core on this machine, or activate its virtual environment',
  });
}

/** The temporary files of one ansible-playbook. */
export interface Workspace {
  /** Only this user can enter it. */
  readonly folder: string;
  /** The playbook for a role or module. It is in the project, because Ansible finds roles, modules and vars beside it. It holds no values. */
  readonly playbook: string;
  readonly socket: string;
  /** Writes a file in `folder`, and returns its path. */
  write(name: string, text: string): string;
  remove(): void;
}

export function createWorkspace(playbookDir: string): Workspace {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-ansible-'));
  const playbook = join(playbookDir, `.${basename(folder)}.yml`);
  // Python would otherwise write its cache into the package.
  cpSync(join(import.meta.dirname, 'plugins'), folder, { recursive: true });
  return {
    folder,
    playbook,
    socket: join(folder, 'relay'),
    write(name, text) {
      writeFileSync(join(folder, name), text, { mode: 0o600 });
      return join(folder, name);
    },
    remove() {
      for (const path of [folder, playbook]) rmSync(path, { recursive: true, force: true });
    },
  };
}

/** The input of plugins/konverge_hooks.py. */
export interface HookSettings {
  /** The roles whose tasks are left out. */
  readonly without?: readonly string[];
  /** Whether each task's event has its result. */
  readonly reportsResults?: boolean;
  /** Ansible reads the workspace's file NAME as if it were beside the playbook, with this prefix. */
  readonly taskPrefix?: string;
  /** The hosts whose facts the summary has. */
  readonly reportsFacts?: readonly string[];
  /** Describes these roles, and names those of `tags` that the playbook lacks, instead of running it. */
  readonly outline?: {
    readonly roles: readonly string[];
    readonly withContents: boolean;
    readonly tags?: readonly string[];
  };
  /** Set if only some of the play's hosts run. */
  readonly batch?: {
    readonly hosts: readonly string[];
    readonly failedHosts: readonly string[];
    /** From the summaries of the earlier batches. */
    readonly facts: Readonly<Record<string, string>>;
  };
}

export interface ProgramInput {
  readonly playbook: string;
  readonly hooks: HookSettings;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

interface ProgramOptions extends ProgramInput {
  readonly cwd: string;
  readonly signal: AbortSignal;
  readonly onEvent: (event: AnsibleEvent) => void;
}

export interface ProgramResult {
  /** Undefined if Ansible itself failed. Includes the hosts that `run_once` or `any_errors_fatal` stopped. */
  readonly failedHosts: readonly string[] | undefined;
  readonly stderr: string;
}

const outputGraceMs = 5000;

export async function runProgram(workspace: Workspace, options: ProgramOptions): Promise<ProgramResult> {
  const { folder } = workspace;
  const { playbook, cwd, args, signal, onEvent } = options;
  workspace.write('hooks.json', JSON.stringify({ without: [], ...options.hooks }));

  // Descriptor 3 ends with this process, so that even SIGKILL stops Ansible and removes the files. Python can
  // miss a SIGTERM that arrives right before a blocking call.
  const script = sh`d=${folder}
{
  read -r _ <&3; trap '' TERM; kill 0; rm -rf "$d" ${workspace.playbook}
  for pause in 0.1 0.4 0.5 1; do kill -0 $$ || exit; sleep $pause; done
  ! kill -0 $$ || kill -KILL 0
} >/dev/null 2>&1 &
exec ${findAnsiblePlaybook()} ${args} -- ${playbook} 3<&-`;
  const env = { ...buildEnvironment(workspace, cwd), ...options.env };
  const child = spawn('/bin/sh', ['-c', script.text], {
    cwd,
    env,
    detached: true,
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
  });

  let stderr = '';
  child.stdin.end();
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });

  const readEvents = async (): Promise<void> => {
    for await (const line of createInterface(child.stdout)) {
      const event = parseEvent(line);
      if (event?.type === 'task' && playbook === workspace.playbook) {
        // The user has not written this playbook, or its task files.
        const isGenerated = event.at.includes(basename(playbook));
        onEvent({ ...event, play: undefined, at: isGenerated ? '' : event.at });
      } else if (event !== undefined) onEvent(event);
    }
  };

  try {
    const output = Promise.all([once(child.stderr, 'end'), readEvents()]);
    const exit = once(child, 'exit', { signal });
    await Promise.race([exit, output.then(() => exit)]);
    // A process that a local task has left may hold the output open.
    await Promise.race([output, resolveWithin(output, outputGraceMs).then(yieldToEventLoop)]);

    const retry = readInputFile(join(folder, `${parse(playbook).name}.retry`));
    const listed = Buffer.isBuffer(retry) ? retry.toString().split('\n').filter(Boolean) : undefined;
    return { failedHosts: listed ?? (child.exitCode === 0 ? [] : undefined), stderr };
  } finally {
    for (const stream of child.stdio) stream?.destroy();
  }
}

function buildEnvironment({ folder, socket }: Workspace, cwd: string): NodeJS.ProcessEnv {
  return {
    ...process.env,
    KONVERGE_RELAY: socket,
    ...addPluginFolder('callback', join(folder, 'callback'), cwd),
    ...addPluginFolder('connection', join(folder, 'connection'), cwd),
    ANSIBLE_STDOUT_CALLBACK: 'konverge',
    ANSIBLE_FORCE_COLOR: 'false',
    ANSIBLE_RETRY_FILES_ENABLED: 'true',
    ANSIBLE_RETRY_FILES_SAVE_PATH: folder,
    // By default this only warns, and the step would succeed without doing anything.
    ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: 'true',
    // konverge has the passwords.
    ANSIBLE_ASK_PASS: 'false',
    ANSIBLE_BECOME_ASK_PASS: 'false',
    // Rendered templates and the arguments of modules may contain secrets.
    ANSIBLE_LOCAL_TEMP: folder,
    ANSIBLE_NO_TARGET_SYSLOG: 'true',
  };
}
