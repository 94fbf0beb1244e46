// Starts the installed Ansible, and exchanges lines of JSON with konverge_resolver.py.

import { type ChildProcess, spawn } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Duplex } from 'node:stream';
import { z } from 'zod';
import { type Diagnostic, errorCode, errorMessage } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import type { AnsibleRepository } from '../../inventory/types.ts';

export interface AnsibleFailure extends Diagnostic {
  /** Whether Ansible is not installed. */
  readonly isMissing?: boolean;
}

export type Reply<T> = { readonly result: T } | { readonly failure: AnsibleFailure };

export interface AnsibleProcess {
  /** Starts Ansible on first use. The message of a failure is a clause about Ansible. */
  ask<T>(request: object, schema: z.ZodType<T>): Promise<Reply<T>>;
  close(): void;
}

interface ProcessOptions {
  readonly paths: readonly string[];
  readonly repository: AnsibleRepository;
  /** The vars of `-e`, as YAML. */
  readonly extraVars: string;
}

const timeoutMinutes = 5;
const plugin = 'konverge_resolver';

const environment = {
  ANSIBLE_STDOUT_CALLBACK: plugin,
  ANSIBLE_LOAD_CALLBACK_PLUGINS: 'true',
  ANSIBLE_FORCE_COLOR: 'false',
  ANSIBLE_DEPRECATION_WARNINGS: 'false',
  // By default this only warns, and the inventory would lack hosts.
  ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: 'true',
  // Cached facts may be out of date.
  ANSIBLE_CACHE_PLUGIN: 'memory',
  ANSIBLE_ASK_PASS: 'false',
  ANSIBLE_BECOME_ASK_PASS: 'false',
  ANSIBLE_ASK_VAULT_PASS: 'false',
};

export function openAnsible(options: ProcessOptions): AnsibleProcess {
  let running: AnsibleProcess | undefined;
  return {
    ask: (request, schema) => (running ??= startAnsible(options)).ask(request, schema),
    close: () => running?.close(),
  };
}

/** The plugin ends Ansible before its task, so no host is contacted. */
function startAnsible({ paths, repository, extraVars }: ProcessOptions): AnsibleProcess {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-resolver-'));
  // Python would otherwise write its cache into the package.
  copyFileSync(join(import.meta.dirname, `${plugin}.py`), join(folder, `${plugin}.py`));
  writeFileSync(join(folder, 'extra.yml'), `---\n${extraVars}\n`, { mode: 0o600 });

  const args = [
    ...paths.map((path) => `--inventory=${path}`),
    `--playbook-dir=${repository.playbookFolder}`,
    `--extra-vars=@${join(folder, 'extra.yml')}`,
    '--module-name=debug',
    'localhost',
  ];
  const child = spawn('ansible', args, {
    cwd: repository.folder,
    env: { ...process.env, ...environment, ANSIBLE_CALLBACK_PLUGINS: folder },
    stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
  });
  // The option `timeout` of spawn would keep this process alive if Ansible does not start.
  const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMinutes * 60_000);
  const channel = child.stdio[3];
  if (!(channel instanceof Duplex)) throw new Error('Ansible has no channel');

  let stderr = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  const lines = createInterface(channel)[Symbol.asyncIterator]();
  // The cause of a broken channel is reported when the process ends.
  channel.on('error', () => undefined);
  const ended = new Promise<AnsibleFailure>((resolve) => {
    child.on('error', (error) => resolve(describeStartError(error)));
    child.on('close', () => resolve(child.killed ? timedOut : describeFailure(stderr)));
  }).finally(() => clearTimeout(timer));

  return {
    async ask(request, schema) {
      channel.write(`${JSON.stringify(request)}\n`);
      const line = await Promise.race([lines.next().catch(() => undefined), ended.then(() => undefined)]);
      if (line === undefined || line.done === true) return { failure: await ended };

      const reply = z
        .union([z.strictObject({ error: z.string() }), z.object({ result: schema })])
        .parse(JSON.parse(line.value));
      return 'error' in reply ? { failure: describeFailure(reply.error) } : reply;
    },
    close() {
      channel.destroy();
      killUnlessItExits(child);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

const exitGraceMs = 5000;

/** Ansible exits once its channel is closed. */
function killUnlessItExits(child: ChildProcess): void {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const timer = setTimeout(() => child.kill('SIGKILL'), exitGraceMs).unref();
  child.once('exit', () => clearTimeout(timer));
}

const byHand = 'run ansible-inventory --list with the same inventory, and correct what it reports';
const timedOut: Diagnostic = { message: `Ansible did not finish in ${timeoutMinutes} minutes`, fix: byHand };

const describeStartError = (error: Error): AnsibleFailure => ({
  isMissing: errorCode(error) === 'ENOENT',
  message:
    errorCode(error) === 'ENOENT' ? 'ansible is not on PATH' : `ansible cannot be started: ${errorMessage(error)}`,
  fix: 'install ansible-core on this machine, or activate its virtual environment',
});

const describeFailure = (text: string): Diagnostic => ({ message: `Ansible failed: ${summarize(text)}`, fix: byHand });

const maxMessageLength = 600;

/** Returns Ansible's message as one line, without the excerpts of files, which may contain secrets. */
export function summarize(text: string): string {
  const lines = redact(text)
    .split('\n')
    .filter((line) => !/^\s*(?:\d+ |\^|Origin: |$)/.test(line));
  const excerpt = lines.findIndex((line) => line.startsWith('The error appears to be in'));
  const message = (excerpt < 0 ? lines : lines.slice(0, excerpt)).join(' ').replaceAll(/\s+/g, ' ').trim();
  return message.length > maxMessageLength ? `${message.slice(0, maxMessageLength)}…` : message;
}
