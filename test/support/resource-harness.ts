import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { spawnLocalCommand } from '../../lib/connection/local-transport.ts';
import type { Session } from '../../lib/connection/session.ts';
import { createShell, type Shell as Starter } from '../../lib/connection/shell/shell.ts';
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

/** Every shell that a target's `/bin/sh` may be. */
export const shells = ['dash', 'bash --posix', 'busybox sh'] as const;
export type Shell = (typeof shells)[number];

export interface RunEnvironment {
  /** folders searched before the system's, for stand-ins of `systemctl`, `apt-get` … */
  readonly path?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** words put before the shell: `['unshare', '-m']` */
  readonly wrap?: readonly string[];
}

const systemPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Runs a script as a session would: cwd `/`, LC_ALL=C, no `set -e`, stdin empty unless given. Never throws on exit codes. */
export async function runOn(
  shell: Shell,
  script: Script,
  { path = [], env = {}, wrap = [] }: RunEnvironment = {},
  stdin: Buffer | string = '',
): Promise<CommandResult> {
  const words = [...wrap, ...shell.split(' ')];
  const variables = Object.entries({ LC_ALL: 'C', HOME: '/root', PATH: [...path, systemPath].join(':'), ...env });
  const exports = lines(...variables.map(([name, value]) => sh`export ${`${name}=${value}`}`));
  // One argument of exec is limited to 128 KiB.
  if (script.text.length < 100_000) return started(lines(exports, sh`exec ${words} -c ${script.text}`), stdin);
  const folder = await mkdtemp(join(tmpdir(), 'konverge-script-'));
  try {
    await writeFile(join(folder, 'script'), script.text);
    return await started(lines(exports, sh`exec ${words} ${join(folder, 'script')}`), stdin);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const idle: Starter[] = [];

/** By a small shell, as `runProgram` does: to fork a process of the size of a test's takes longer than most scripts. */
async function started(script: Script, stdin: Buffer | string): Promise<CommandResult> {
  const starter = idle.pop() ?? (await newStarter());
  const [result] = await starter.run({
    scripts: [script.text],
    ...(stdin.length > 0 ? { stdin: Buffer.from(stdin) } : {}),
  });
  if (starter.alive) idle.push(starter);
  if (result === undefined) throw new Error('the shell that starts scripts gave no answer');
  return result;
}

async function newStarter(): Promise<Starter> {
  const pipe = await spawnLocalCommand('cd / && exec env -i sh');
  pipe.setRef(false);
  return createShell(pipe, { id: 'starter', uid: 0, maxOutput: 16 * 1024 * 1024 });
}

/** What the resource's own probe says, really run. @throws ProbeFailed as the engine would */
export async function probeOn<State>(
  shell: Shell,
  resource: Resource<State, unknown>,
  surroundings?: RunEnvironment,
): Promise<State> {
  const result = await runOn(shell, resource.probe.script, surroundings);
  if (result.code !== 0) {
    throw probeFailed(`exit ${result.code}: ${result.stderr.toString()}`, { ran: resource.probe.script.text });
  }
  return resource.probe.parse(result.stdout);
}

/** A Writer whose host is this machine: scripts really run. `ran` holds them all, in order. */
export interface LocalWriter extends Writer {
  readonly scripts: readonly Script[];
}

export function localWriter(shell: Shell = 'dash', surroundings?: RunEnvironment): LocalWriter {
  const ran: Script[] = [];
  return {
    host: 'local',
    scripts: ran,
    async run(script, { stdin = '', okCodes = [0], what = 'the script' } = {}) {
      ran.push(script);
      const result = await runOn(shell, script, surroundings, isSecret<string>(stdin) ? reveal(stdin) : stdin);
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
  changed: (each) => changed.includes(each),
});

/** A Session whose host is this machine: scripts really run. */
export function sessionOn(shell: Shell, surroundings?: RunEnvironment, host = 'local'): Session {
  let trips = 0;
  return {
    host,
    get trips() {
      return trips;
    },
    async run(scripts, { stdin = '' } = {}) {
      trips += 1;
      const results: CommandResult[] = [];
      for (const [i, script] of scripts.entries()) {
        results.push(await runOn(shell, script, surroundings, i === 0 ? stdin : ''));
      }
      return results;
    },
    async upload(localPath, remotePath) {
      const { code } = await runOn(shell, sh`umask 077; cat >${remotePath}`, surroundings, await readFile(localPath));
      if (code !== 0) throw new Error(`upload to ${remotePath}: exit ${code}`);
    },
    lock: () => Promise.resolve(),
    interrupt: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

/** Ensures one resource on this machine. Returns what was changed. @throws KonvergeError as the engine does */
export async function converge(
  shell: Shell,
  resource: AnyResource,
  { changed = [], ...surroundings }: RunEnvironment & { readonly changed?: readonly AnyResource[] } = {},
): Promise<readonly Change[]> {
  let changes: readonly Change[] = [];
  const session = sessionOn(shell, surroundings);
  const bench: EnsureContext = {
    session,
    probe: (scripts) => session.run(scripts, { repeatable: true }),
    beforeApply: () => Promise.resolve(),
    afterApply: () => {},
    check: false,
    changed: new Set(changed),
    throwIfInterrupted: () => {},
    assertPlanned: () => {},
    reportOutput: () => {},
    report: (_resource, _status, found) => {
      changes = found;
    },
  };
  await ensureAll(bench, [resource]);
  return changes;
}

/** A folder of this test's own, gone afterwards. */
export async function tempDir(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'konverge-test-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return folder;
}
