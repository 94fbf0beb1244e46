import { badInput } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';
import { type FlagSpecs, parseArguments, refuseArguments } from '../arguments.ts';
import { formatHelp } from '../help.ts';
import { eventsFlag, type HostFlags, hostFlags, readHostFlags } from '../host-flags.ts';

export interface ExecFlags extends HostFlags {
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

/** The longest delay that setTimeout accepts, about 24 days. */
export const maxTimeoutMs = 2_147_483_647;

function parseTimeout(value: string | undefined): number | undefined {
  if (value === undefined) return undefined;
  const ms = Number(value) * 1000;
  if (ms > 0 && ms <= maxTimeoutMs) return ms;
  throw badInput(`--timeout '${value}' is not a positive number of seconds`, { fix: 'use, for example, --timeout 60' });
}
