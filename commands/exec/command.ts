import pLimit from 'p-limit';
import { type FlagSpecs, parseArguments, refuseArguments } from '../../lib/cli/arguments.ts';
import { collectCredentials, type HostCredentials } from '../../lib/cli/credentials.ts';
import { formatHelp } from '../../lib/cli/help.ts';
import { eventsFlag, type HostFlags, hostFlags, readHostFlags } from '../../lib/cli/host-flags.ts';
import { loadCliInventory, selectLimitedHosts } from '../../lib/cli/inventory.ts';
import { type Command, print } from '../../lib/cli/program.ts';
import { stopOnSignals } from '../../lib/cli/signals.ts';
import type { Session } from '../../lib/connection/index.ts';
import { maxTimeoutMs } from '../../lib/core/async.ts';
import { asKonvergeError, badInput, interrupted, isUnreachable } from '../../lib/core/errors.ts';
import type { Emit } from '../../lib/engine/emit.ts';
import { maxConcurrentConnects, openHostSession } from '../../lib/engine/host-pool.ts';
import { handleInterrupts, type InterruptHandler } from '../../lib/engine/interrupt.ts';
import type { Host } from '../../lib/inventory/types.ts';
import type { ExecEvent } from '../../lib/report/events.ts';
import { createExecView } from '../../lib/report/exec.ts';
import { printToStderr } from '../../lib/report/index.ts';
import { leftoverNote } from '../../lib/resources/incomplete-output.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { kubernetesHooks } from '../hooks.ts';

const { conventions } = kubernetesHooks;

/** Creates the `exec` command. `optional` lists groups that the inventory may omit. */
export const execCommand =
  (optional: readonly string[] = []): Command =>
  async (args, file) => {
    const flags = parseExecFlags(args);
    if (flags.help) return print(execHelp);
    const inventory = await loadCliInventory({ ...flags, conventions, isIdentityOptional: true }, file, optional);
    const hosts = selectLimitedHosts(flags.limit, inventory);
    return execOnAll(await collectCredentials(hosts, new Set(hosts.map(({ name }) => name)), flags), flags);
  };

interface ExecContext {
  readonly script: Script;
  readonly timeoutMs: number;
  readonly emit: Emit<ExecEvent>;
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
  const emit: Emit<ExecEvent> = (event) => {
    if (event.type === 'exec-exit' && event.code !== 0) failed.command = true;
    if (event.type === 'host-failed') failed[isUnreachable(event.error, event.host) ? 'unreachable' : 'command'] = true;
    view.show({ ...event, at: elapsedMs() });
  };

  emit({ type: 'exec-start', hosts: hosts.map(({ name }) => name) });
  const interrupts = handleInterrupts(stopOnSignals, { sessions: () => sessions }, (text) => printToStderr(text));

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
      if (result?.leftover !== undefined) printToStderr(`${host}: ${leftoverNote('the command', result.leftover)}`);
      if (result !== undefined) emit({ type: 'exec-exit', host, code: result.code, ms: Math.round(result.ms) });
    } finally {
      await session.close();
    }
  } catch (error) {
    emit({ type: 'host-failed', host, error: asKonvergeError(error).at({ host }) });
  }
}

interface ExecFlags extends HostFlags {
  readonly fold: boolean;
  /** Undefined if the command has no time limit. */
  readonly timeoutMs: number | undefined;
  /** The arguments after `--`. */
  readonly command: readonly string[];
}

export const execFlags = {
  timeout: {
    type: 'string',
    placeholder: 'SECONDS',
    example: '--timeout 60',
    about: 'kill the command and its children after this time (default: no limit)',
  },
  fold: { type: 'boolean', about: 'group hosts with identical output, at the end' },
  ...hostFlags,
  json: eventsFlag,
} as const satisfies FlagSpecs;

export const execHelp = formatHelp({
  usage: 'npx konverge exec [options] -- COMMAND [ARGUMENT…]',
  description: `Run one command on many hosts in parallel, as root. stdout is printed as
'host | line' and stderr as 'host ! line'.

  -- uptime                     run a program
  -- ls -l '/etc/a file'        several arguments are passed on unchanged
  -- 'df -h / | tail -n 1'      a single argument is run by the host's shell`,
  options: { Options: execFlags },
  notes: `exec takes no lock, so it works during a playbook run, but that run does not
see its changes. stdin is empty. A lost connection is not retried.
Ctrl-C lets running commands finish and starts no more; a second one kills them.`,
  exitCodes: `  0 success on every host   1 unexpected error   2 the command failed on a host
  3 invalid input, no host was contacted   4 a host was unreachable
  130 interrupted`,
});

/** @throws BadInput that names the mistake and shows the correct use */
export function parseExecFlags(args: readonly string[]): ExecFlags {
  const separator = args.indexOf('--');
  const command = separator < 0 ? [] : args.slice(separator + 1);
  const { values, positionals } = parseArguments(separator < 0 ? args : args.slice(0, separator), execFlags);
  const shared = readHostFlags({ values, positionals });
  const fix = 'put the command after two dashes: npx konverge exec --limit workers -- uptime';
  refuseArguments(positionals, fix);
  const { fold = false } = values;
  if (shared.json && fold)
    throw badInput('--json cannot be combined with --fold', { fix: 'use either --json or --fold' });
  if (!shared.help && command.every((word) => word.trim() === '')) throw badInput('missing command', { fix });
  return { ...shared, fold, timeoutMs: parseTimeout(values.timeout), command };
}

/** Quotes several words as a program and its arguments. A single word is run as a shell line, as with ssh. */
export function buildExecScript(command: readonly string[]): Script {
  const [line = '', ...rest] = command;
  // The leading space keeps eval from reading a line that starts with a dash as an option.
  return rest.length === 0 ? sh`eval ${` ${line}`}` : sh`${command}`;
}

function parseTimeout(value: string | undefined): number | undefined {
  if (value === undefined) return undefined;
  const ms = Number(value) * 1000;
  if (ms > 0 && ms <= maxTimeoutMs) return ms;
  throw badInput(`--timeout '${value}' is not a positive number of seconds`, { fix: 'use, for example, --timeout 60' });
}
