import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { getAtPath } from '../../core/objects.ts';
import { type Script, sh } from '../../script/sh.ts';
import { type Combined, combine } from '../combine.ts';
import type { Probe, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { absolutePath } from '../files/paths.ts';
import { withFindings } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { withId } from '../note-ids.ts';
import { nonEmptyLines } from '../parse.ts';
import { precondition } from '../precondition.ts';
import { withQuery } from '../query.ts';
import { service } from '../services/service.ts';
import { unit } from '../services/unit.ts';
import { unitDir } from '../services/unit-name.ts';
import { timerSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { checkJob, checkJobName, checkRunnable, type JobOptions, jobHeader } from './job.ts';

/**
 * Writes NAME.service and NAME.timer, and enables and starts the timer. systemd applies a new schedule when it reloads
 * the unit, so only a timer whose old schedule has ended is restarted.
 * @throws BadInput for an invalid option; Refused for an invalid calendar, or if NAME is another service
 * @example
 * ```ts
 * await ensure(timer('backup', { onCalendar: 'Mon..Fri 02:30', run: sh`/usr/local/bin/backup` }));
 * ```
 */
export function timer(name: string, options: TimerOptions): Combined {
  checkJob('timer', name, options);
  const units = timerUnits(name, options);
  const { onCalendar, user } = options;
  const calendarCheck =
    onCalendar === undefined ? sh`` : sh`systemd-analyze calendar -- ${onCalendar} >/dev/null 2>&1 || echo calendar`;
  const checks = precondition('timer', name, {
    probe: findingsProbe(name, calendarCheck),
    refuse: (findings) => (findings.includes('calendar') ? calendarError(onCalendar) : foreignError(name, findings)),
  });
  const timerUnit = service(`${name}.timer`, { enabled: true, running: true });
  const probe = withFindings(timerUnit.probe, printOverrides(name), (paths, { sub }) => [
    ...withId(
      'timer-overridden',
      paths.map((path) => `${path} replaces the schedule or the command of the timer ${name}; remove it with absent()`),
    ),
    ...withId(
      'timer-elapsed',
      sub === 'elapsed' ? [`the timer ${name} will not run again; check its schedule, or restart it`] : [],
    ),
  ]);
  const job = combine(
    'timer',
    name,
    [
      { resource: checks },
      { resource: unit(`${name}.service`, { content: units.service }), label: `${name}.service` },
      { resource: unit(`${name}.timer`, { content: units.timer }), label: `${name}.timer` },
      { resource: { ...timerUnit, probe } },
    ],
    { subjects: [timerSubject(name)] },
  );
  return {
    ...job,
    async apply(host, state, prior) {
      if (user !== undefined) await checkRunnable(host, user);
      await job.apply(host, state, prior);
      if (getAtPath(state.at(-1), ['sub']) === 'elapsed')
        await host.run(sh`systemctl restart -- ${timerUnit.id}`, { what: `restart ${timerUnit.id}` });
    },
  };
}

/** Prints the drop-ins that discard the schedule or the command, as those of `systemctl edit` do. */
const printOverrides = (name: string): Script =>
  sh`grep -lE '^[[:space:]]*(On[A-Za-z]*Sec|OnCalendar|ExecStart)[[:space:]]*=[[:space:]]*$' \
  ${`${unitDir}/${name}.timer.d`}/*.conf ${`${unitDir}/${name}.service.d`}/*.conf`;

/** Prints `foreign` if NAME.service belongs to a package, or was not written for a timer, and then what `extra` prints. */
function findingsProbe(name: string, extra: Script): Probe<readonly string[]> {
  const script = sh`
service=${`${name}.service`} first=
if [ -e "/usr/lib/systemd/system/$service" ] || [ -e "/lib/systemd/system/$service" ]; then
  echo foreign
elif [ -s ${unitDir}/"$service" ] && [ ! -e ${`${unitDir}/${name}.timer`} ]; then
  read -r first <${unitDir}/"$service"
  [ "$first" = ${jobHeader} ] && grep -qx Type=oneshot ${unitDir}/"$service" || echo foreign
fi
${extra}`;
  return withQuery({ kind: 'fixed', output: '' }, { script, parse: (out: Buffer) => nonEmptyLines(out.toString()) });
}

const calendarError = (onCalendar: string | undefined): KonvergeError =>
  refused(`systemd does not accept the calendar "${onCalendar}"`, {
    fix: 'write it as in systemd.time(7), such as "Mon..Fri 02:30"; test it with systemd-analyze calendar',
  });

const foreignError = (name: string, findings: readonly string[]): KonvergeError | undefined =>
  findings.includes('foreign')
    ? refused(`${name}.service belongs to a package or to another program`, {
        fix: "give the timer another name; manage a package's timer with service() and unit()",
      })
    : undefined;

/**
 * Stops and removes a timer and its service. A run that is in progress may finish.
 * @example
 * ```ts
 * await ensure(timerAbsent('backup'));
 * ```
 */
export function timerAbsent(name: string): Resource<readonly string[]> {
  checkJobName('timerAbsent', name);
  const timerUnit = `${name}.timer`;
  const paths = [`${unitDir}/${name}.service`, `${unitDir}/${timerUnit}`];
  const traces = [
    ...paths,
    `${unitDir}/timers.target.wants/${timerUnit}`,
    `/var/lib/systemd/timers/stamp-${timerUnit}`,
  ];
  const findTraces = sh`for path in ${traces}; do if [ -e "$path" ] || [ -h "$path" ]; then echo "$path"; fi; done`;
  const script = sh`
if systemctl is-active --quiet -- ${timerUnit}; then systemctl stop -- ${timerUnit} || exit; fi
rm -f ${traces} && systemctl daemon-reload || exit
systemctl reset-failed -- ${timerUnit} ${`${name}.service`} 2>/dev/null
exit 0`;
  return {
    ...kindWithTraits('timerAbsent', { absentSubjects: [timerSubject(name)] }),
    id: name,
    needsRoot: onlyRootCan('manage system timers'),
    probe: findingsProbe(name, findTraces),
    diff: (findings) => (findings.length === 0 ? [] : [{ path: `stop and remove ${timerUnit} and ${name}.service` }]),
    refuse: (findings) => foreignError(name, findings),
    async apply(host) {
      await host.run(script, { what: `remove ${timerUnit}` });
    },
    evidence: evidenceOf({ absent: name }),
    manages: Object.fromEntries(paths.map((path) => [`file ${path}`, 'absent'])),
  };
}

export interface TimerOptions extends JobOptions {
  /** When to run, such as `daily` or `Mon..Fri 02:30` (systemd.time(7)). Set either this or `every`. */
  readonly onCalendar?: string;
  /** The seconds from the boot to the first run, and from one run to the next. */
  readonly every?: number;
  /** With `onCalendar`, catches up on a run that was missed while the host was off. Default: true. */
  readonly persistent?: boolean;
  /** Delays each run by up to this many seconds, so that hosts do not all start at once. */
  readonly randomizedDelay?: number;
  /** Ends a run after this many seconds. Default: no limit. */
  readonly timeout?: number;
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

/** Returns the contents of NAME.service and NAME.timer. @throws BadInput */
function timerUnits(name: string, options: TimerOptions): { readonly service: string; readonly timer: string } {
  checkTimer(`timer ${name}`, options);
  const { run, user, cwd, env = {}, envFile, timeout, onCalendar, every, persistent = true, randomizedDelay } = options;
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
    // The colon turns off systemd's own expansion of variables (systemd.service(5)).
    `ExecStart=:/bin/sh -c ${quoted(run.text.trim())}`,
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
  { onCalendar, every, randomizedDelay, timeout, user, cwd, envFile }: TimerOptions,
): void {
  if ((onCalendar === undefined) === (every === undefined)) {
    throw badInput(`${title}: set either onCalendar or every`, { fix: "write onCalendar: 'daily', or every: 300" });
  }
  for (const [option, value] of Object.entries({ every, randomizedDelay, timeout })) {
    if (value === undefined || (Number.isSafeInteger(value) && value >= (option === 'randomizedDelay' ? 0 : 1)))
      continue;
    throw badInput(`${title}: ${option} is ${value}`, { fix: 'use a positive whole number of seconds' });
  }
  if (envFile !== undefined) absolutePath(`${title}: envFile`, envFile);
  // These settings have no quoting, and a backslash at the end continues the line.
  for (const [option, value] of Object.entries({ onCalendar, user, cwd, envFile })) {
    if (value === undefined || !/^$|\p{Cc}|[\\\s]$/u.test(value)) continue;
    throw badInput(`${title}: a unit file cannot hold this value of ${option}`, {
      fix: 'use one line that does not end with a space or a backslash',
    });
  }
}
