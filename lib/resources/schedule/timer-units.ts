// The options of `timer`, and the unit files that it writes.

import { badInput } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { checksPipelines } from '../../script/stop-on-failure.ts';
import { execution } from '../exec-options.ts';
import { absolutePath } from '../files/paths.ts';
import { okCodesSchema } from '../run-options.ts';
import { checkSeconds, type JobOptions, jobHeader } from './job.ts';

export interface TimerOptions extends JobOptions {
  /** When to run, such as `daily` or `Mon..Fri 02:30` (systemd.time(7)). Set either this or `every`. */
  readonly onCalendar?: string;
  /** The seconds from the boot to the first run, and from one run to the next. */
  readonly every?: number;
  /** With `onCalendar`, catches up on a run that was missed while the host was off. Default: true. */
  readonly persistent?: boolean;
  /** Delays each run by up to this many seconds, so that hosts do not all start at once. */
  readonly randomizedDelay?: number;
  /** The exit codes that count as success besides 0. */
  readonly okCodes?: readonly number[];
  /** A file of `NAME=value` lines that systemd reads as root, for secrets. */
  readonly envFile?: string;
}

/** Escapes the specifiers that systemd expands in most settings (systemd.unit(5)). */
const literal = (text: string): string => text.replaceAll('%', '%%');

/** Quotes a word for ExecStart= or Environment= (systemd.syntax(7)). */
const quoted = (text: string): string =>
  `"${literal(text).replaceAll(/["\\]|[^ -~\u0080-\uffff]/g, (char) => escapes[char] ?? `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`)}"`;

const escapes: Readonly<Record<string, string>> = { '"': '\\"', '\\': '\\\\', '\n': '\\n' };

const setting = (key: string, value: string | number | undefined): readonly string[] =>
  value === undefined ? [] : [`${key}=${literal(String(value))}`];

const render = (rows: readonly string[]): string => `${[jobHeader, ...rows].join('\n')}\n`;

/** Returns the contents of NAME.service and NAME.timer. `run` is used as it is. @throws BadInput */
export function timerUnits(name: string, options: TimerOptions): { readonly service: string; readonly timer: string } {
  checkTimer(`timer ${name}`, options);
  const { run, user, shell, cwd, env = {}, envFile, timeout, okCodes } = options;
  const { onCalendar, every, persistent = true, randomizedDelay } = options;
  const script = execution(`timer ${name}`, omitUndefined({ shell })).standalone(run);
  const serviceUnit = render([
    '[Unit]',
    `Description=${name}`,
    '',
    '[Service]',
    'Type=oneshot',
    `SyslogIdentifier=${name}`,
    ...setting('User', user),
    ...setting('WorkingDirectory', cwd),
    ...Object.entries(env).map(([key, value]) => `Environment=${quoted(`${key}=${value}`)}`),
    ...setting('EnvironmentFile', envFile),
    ...setting('TimeoutStartSec', timeout),
    ...setting('SuccessExitStatus', okCodes?.join(' ')),
    // A writer in a pipeline would otherwise fail with an error where it should get SIGPIPE.
    ...(checksPipelines(run) ? ['IgnoreSIGPIPE=no'] : []),
    // The colon turns off systemd's own expansion of variables (systemd.service(5)).
    `ExecStart=:/bin/sh -c ${quoted(script.text.trim())}`,
  ]);
  const timerUnit = render([
    '[Unit]',
    `Description=Run ${name} on a schedule`,
    '',
    '[Timer]',
    ...setting('OnCalendar', onCalendar),
    ...(onCalendar === undefined ? [] : [`Persistent=${persistent}`]),
    ...setting('OnBootSec', every),
    ...setting('OnUnitActiveSec', every),
    ...setting('RandomizedDelaySec', randomizedDelay),
    // By default, a run may be a minute late.
    'AccuracySec=1',
    '',
    '[Install]',
    'WantedBy=timers.target',
  ]);
  return { service: serviceUnit, timer: timerUnit };
}

function checkTimer(
  title: string,
  { onCalendar, every, randomizedDelay, okCodes, user, cwd, envFile }: TimerOptions,
): void {
  if ((onCalendar === undefined) === (every === undefined)) {
    throw badInput(`${title}: set either onCalendar or every`, { fix: "write onCalendar: 'daily', or every: 300" });
  }
  checkSeconds(title, 'every', every);
  checkSeconds(title, 'randomizedDelay', randomizedDelay, 0);
  if (!okCodesSchema.safeParse(okCodes).success)
    throw badInput(`${title}: okCodes is not valid`, { fix: 'give a list of exit codes from 0 to 255' });
  if (envFile !== undefined) absolutePath(`${title}: envFile`, envFile);
  // These settings have no quoting, and a backslash at the end continues the line.
  for (const [option, value] of Object.entries({ onCalendar, user, cwd, envFile })) {
    if (value === undefined || !/^$|\p{Cc}|[\\\s]$/u.test(value)) continue;
    throw badInput(`${title}: a unit file cannot hold this value of ${option}`, {
      fix: 'use one line that does not end with a space or a backslash',
    });
  }
}
