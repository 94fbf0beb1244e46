import pLimit from 'p-limit';
import type { Session } from '../../connection/index.ts';
import { asKonvergeError, interrupted, isUnreachable } from '../../core/errors.ts';
import { maxConcurrentConnects, openHostSession } from '../../engine/host-pool.ts';
import { handleInterrupts, type InterruptHandler } from '../../engine/interrupt.ts';
import type { Host } from '../../inventory/types.ts';
import { createExecView } from '../../report/exec.ts';
import type { ExecEvent } from '../../report/exec-events.ts';
import { printToStderr } from '../../report/index.ts';
import type { Script } from '../../script/sh.ts';
import { collectCredentials, type HostCredentials } from '../credentials.ts';
import { loadCliInventory, selectLimitedHosts } from '../inventory.ts';
import { type Command, print } from '../program.ts';
import { buildExecScript, type ExecFlags, execHelp, maxTimeoutMs, parseExecFlags } from './exec-flags.ts';

/** Creates the `exec` command. `optional` lists groups that the inventory may omit. */
export const execCommand =
  (optional: readonly string[] = []): Command =>
  async (args, file) => {
    const flags = parseExecFlags(args);
    if (flags.help) return print(execHelp);
    const hosts = selectLimitedHosts(flags.limit, await loadCliInventory(flags, file, optional));
    return execOnAll(await collectCredentials(hosts, new Set(hosts.map(({ name }) => name)), flags), flags);
  };

type WithoutTime<E> = E extends unknown ? Omit<E, 'at'> : never;
type Emit = (event: WithoutTime<ExecEvent>) => void;

interface ExecContext {
  readonly script: Script;
  readonly timeoutMs: number;
  readonly emit: Emit;
  readonly interrupts: InterruptHandler;
  readonly sessions: Session[];
  readonly connect: (host: Host) => Promise<Session>;
}

async function execOnAll({ hosts, options }: HostCredentials<Host>, flags: ExecFlags): Promise<number> {
  const view = createExecView({ ...flags, stdout: process.stdout, stderr: process.stderr });
  const startedAt = performance.now();
  const elapsedMs = (): number => Math.round(performance.now() - startedAt);
  const sessions: Session[] = [];
  const failed = { command: false, unreachable: false };
  const emit: Emit = (event) => {
    if (event.type === 'exec-exit' && event.code !== 0) failed.command = true;
    if (event.type === 'host-failed') failed[isUnreachable(event.error, event.host) ? 'unreachable' : 'command'] = true;
    view.show({ ...event, at: elapsedMs() });
  };
  emit({ type: 'exec-start', hosts: hosts.map(({ name }) => name) });
  const interrupts = handleInterrupts({ sessions: () => sessions }, (text) => printToStderr(text));
  const { timeoutMs = maxTimeoutMs, command, forks } = flags;
  const limitConnects = pLimit(maxConcurrentConnects);
  const connect = (host: Host): Promise<Session> => limitConnects(() => openHostSession(host, options));
  const context: ExecContext = { script: buildExecScript(command), timeoutMs, emit, interrupts, sessions, connect };
  const limitForks = pLimit(forks);
  await Promise.all(hosts.map((host) => limitForks(() => execOnHost(host, context))));
  interrupts.dispose();
  const exitCode = interrupts.isRequested() ? 130 : failed.unreachable ? 4 : failed.command ? 2 : 0;
  emit({ type: 'exec-end', exitCode, ms: elapsedMs() });
  await view.close();
  return exitCode;
}

/** Never rejects: a failure is emitted as an event, so that the other hosts continue. */
async function execOnHost(target: Host, context: ExecContext): Promise<void> {
  const { script, timeoutMs, emit, sessions } = context;
  const host = target.name;
  try {
    if (context.interrupts.isRequested()) throw interrupted('not started', { touched: false });
    const session = await context.connect(target);
    sessions.push(session);
    try {
      const [result] = await session.run([script], {
        timeoutMs,
        onLine: (line, stream) => emit({ type: 'exec-line', host, stream, line }),
      });
      if (result !== undefined) emit({ type: 'exec-exit', host, code: result.code, ms: Math.round(result.ms) });
    } finally {
      await session.close();
    }
  } catch (error) {
    emit({ type: 'host-failed', host, error: asKonvergeError(error).at({ host }) });
  }
}
