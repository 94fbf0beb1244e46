import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { spawnLocalCommand } from '../../lib/connection/local-transport.ts';
import type { Session } from '../../lib/connection/session.ts';
import { createShell, type Shell as Launcher } from '../../lib/connection/shell/shell.ts';
import { type ByteStream, isByteStream } from '../../lib/core/byte-stream.ts';
import { commandFailed, probeFailed } from '../../lib/core/errors.ts';
import { isSecret, reveal } from '../../lib/core/secret.ts';
import { type EnsureContext, ensureAll } from '../../lib/engine/ensure.ts';
import type {
  AnyResource,
  Change,
  CommandResult,
  PriorChanges,
  Resource,
  Writer,
} from '../../lib/resources/contract.ts';
import { lines, type Script, sh } from '../../lib/script/sh.ts';
import { collectScripts } from './collect-scripts.ts';
import { type Shell, shellCommand } from './shells.ts';

export { type Shell, shells } from './shells.ts';

export interface RunEnvironment {
  /** Directories to put first on PATH, for stubs of commands such as `systemctl`. */
  readonly path?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** A command to run the shell under, such as `['unshare', '-m']`. */
  readonly wrap?: readonly string[];
}

/** In a unit test, scripts find only the programs of a base system. */
const systemPath = process.env['KONVERGE_TEST_PATH'] ?? '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const home = process.getuid?.() === 0 ? '/root' : homedir();

/**
 * Runs a script as a session does: cwd `/`, LC_ALL=C, no `set -e`, empty stdin by default. Any exit code is returned.
 */
export async function runOn(
  shell: Shell,
  script: Script,
  { path = [], env = {}, wrap = [] }: RunEnvironment = {},
  input: Buffer | string | ByteStream = '',
): Promise<CommandResult> {
  const stdin = isByteStream(input) ? await buffer(input.chunks()) : input;
  const command = [...wrap, ...shellCommand(shell)];
  const secrets = Object.entries(script.secretEnv ?? {}).map(([name, value]) => [name, reveal(value)]);
  const variables = [
    ...Object.entries({ LC_ALL: 'C', HOME: home, PATH: [...path, systemPath].join(':'), ...env }),
    ...secrets,
  ];
  const exports = lines(...variables.map(([name, value]) => sh`export ${`${name}=${value}`}`));
  // A single exec argument is limited to 128 KiB.
  if (script.text.length < 100_000) return launch(lines(exports, sh`exec ${command} -c ${script.text}`), stdin);
  const dir = await mkdtemp(join(tmpdir(), 'konverge-script-'));
  try {
    await writeFile(join(dir, 'script'), script.text);
    return await launch(lines(exports, sh`exec ${command} ${join(dir, 'script')}`), stdin);
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

const idle: Launcher[] = [];

/** Runs a script through a pooled shell, because forking the large test process takes longer than most scripts. */
async function launch(script: Script, stdin: Buffer | string): Promise<CommandResult> {
  const launcher = idle.pop() ?? (await createLauncher());
  const [result] = await launcher.run({
    scripts: [script.text],
    ...(stdin.length > 0 ? { stdin: Buffer.from(stdin) } : {}),
  });
  if (launcher.alive) idle.push(launcher);
  if (result === undefined) throw new Error('the launcher shell returned no result');
  return result;
}

async function createLauncher(): Promise<Launcher> {
  const pipe = await spawnLocalCommand('cd / && exec env -i sh');
  pipe.setRef(false);
  return createShell(pipe, { id: 'starter', maxOutput: 16 * 1024 * 1024 });
}

/** Runs the resource's probe on this machine. @throws ProbeFailed, as the engine does */
export async function probeOn<State>(
  shell: Shell,
  resource: Resource<State, unknown>,
  environment?: RunEnvironment,
): Promise<State> {
  collectScripts([resource.probe.script]);
  const result = await runOn(shell, resource.probe.script, environment);
  if (result.code !== 0) {
    throw probeFailed(`exit ${result.code}: ${result.stderr.toString()}`, { ran: resource.probe.script.text });
  }
  return resource.probe.parse(result.stdout);
}

/** A Writer that runs scripts on this machine and records them in order. */
export interface LocalWriter extends Writer {
  readonly scripts: readonly Script[];
}

export function localWriter(shell: Shell = 'dash', environment?: RunEnvironment): LocalWriter {
  const scripts: Script[] = [];
  return {
    host: 'local',
    scripts,
    async run(script, { stdin = '', okCodes = [0], what = 'the script' } = {}) {
      scripts.push(script);
      collectScripts([script], stdin);
      const result = await runOn(shell, script, environment, isSecret<string>(stdin) ? reveal(stdin) : stdin);
      if (okCodes.includes(result.code)) return result;
      throw commandFailed(`${what} failed (exit ${result.code})`, {
        ran: script.text,
        said: result.stderr.toString(),
      });
    },
    upload: (localPath, remotePath) => copyFile(localPath, remotePath),
  };
}

export const noPriorChanges: PriorChanges = { changed: () => false };
export const changedOnly = (...changed: readonly AnyResource[]): PriorChanges => ({
  changed: (resource) => changed.includes(resource),
});

/** Creates a Session that runs scripts on this machine. */
export function sessionOn(shell: Shell, environment?: RunEnvironment, host = 'local'): Session {
  let trips = 0;
  return {
    host,
    get trips() {
      return trips;
    },
    async run(scripts, { stdin = '', onStdout, prelude } = {}) {
      trips += 1;
      collectScripts(scripts, stdin);
      // The prelude writes to /var/lib, of which only a sandbox has its own copy.
      const hasPrelude = prelude !== undefined && environment?.env?.['MEMORY'] !== undefined;
      const results: CommandResult[] = [];
      for (const [i, script] of scripts.entries()) {
        const whole = i === 0 && hasPrelude ? lines(prelude, script) : script;
        results.push(await runOn(shell, whole, environment, i === 0 ? stdin : ''));
      }
      if (results[0] !== undefined) onStdout?.(results[0].stdout);
      return results;
    },
    async upload(localPath, remotePath) {
      const { code } = await runOn(shell, sh`umask 077; cat >${remotePath}`, environment, await readFile(localPath));
      if (code !== 0) throw new Error(`upload to ${remotePath}: exit ${code}`);
    },
    lock: () => Promise.resolve(),
    interrupt: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

/** Ensures one resource on this machine and returns its changes. @throws KonvergeError, as the engine does */
export async function converge(
  shell: Shell,
  resource: AnyResource,
  {
    changed = [],
    check = false,
    note = () => {},
    ...environment
  }: RunEnvironment & {
    readonly changed?: readonly AnyResource[];
    readonly check?: boolean;
    readonly note?: (text: string) => void;
  } = {},
): Promise<readonly Change[]> {
  let changes: readonly Change[] = [];
  const session = sessionOn(shell, environment);
  const context: EnsureContext = {
    session,
    probe: (scripts) => session.run(scripts, { repeatable: true }),
    beforeApply: () => Promise.resolve(),
    afterApply: () => {},
    check,
    note,
    changed: new Set(changed),
    conflicts: {
      refuse: () => undefined,
      refuseChange: () => undefined,
      listChanged: () => changed,
      predict: () => [],
      record: () => {},
      verify: () => Promise.resolve(),
    },
    throwIfInterrupted: () => {},
    assertPlanned: () => {},
    reportOutput: () => {},
    report: (_resource, _status, reported) => {
      changes = reported;
    },
  };
  await ensureAll(context, [resource]);
  return changes;
}

/** For resources in unit tests, which cannot give a file to its default owner, root. */
export const currentOwner = { owner: `${process.getuid?.()}`, group: `${process.getgid?.()}` };

/** Creates a directory that is removed when the test finishes. */
export async function tempDir(): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'konverge-test-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  return dir;
}
