import { type KonvergeError, refused } from '../../core/errors.ts';
import { type Fault, fault } from '../../core/faults.ts';
import { getAtPath, isPlainMap } from '../../core/objects.ts';
import { joinProbes } from '../../script/joined-probes.ts';
import { type Script, sh } from '../../script/sh.ts';
import { extendBatchable, withBatchChanges } from '../batched-write.ts';
import { type Combined, combine } from '../combine.ts';
import type { AnyResource, Change, PriorChanges, Probe, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { withFindings } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { type Remark, withId } from '../note-ids.ts';
import { nonEmptyLines } from '../parse.ts';
import { precondition } from '../precondition.ts';
import { withQuery } from '../query.ts';
import { service } from '../services/service.ts';
import { unit } from '../services/unit.ts';
import { unitDir } from '../services/unit-name.ts';
import { timerSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { checkJob, checkJobName, checkRunnable, failedJobNoteId, jobHeader, whileUpToDate } from './job.ts';
import { linkPath, reschedule, stampPath } from './reschedule.ts';
import { stoppingJob } from './stopping-job.ts';
import { checkCalendar, failedFinding, printFailure, printOverrides } from './timer-probes.ts';
import { type TimerOptions, timerUnits } from './timer-units.ts';

export type { TimerOptions };

/**
 * Writes NAME.service and NAME.timer, and enables and starts the timer. A new `onCalendar` applies from now on, and
 * does not run the job for a time that has passed.
 * @throws BadInput for an invalid option; Refused for an invalid calendar, or if NAME is another service
 * @example
 * ```ts
 * await ensure(timer('backup', { onCalendar: 'Mon..Fri 02:30', run: sh`/usr/local/bin/backup` }));
 * ```
 */
export function timer(name: string, options: TimerOptions): Combined {
  checkJob('timer', name, options);
  return stoppingJob(`timer ${name}`, options, (run) => buildTimer(name, { ...options, run }));
}

function buildTimer(name: string, options: TimerOptions): Combined {
  const units = timerUnits(name, options);
  const { onCalendar, every, user, shell } = options;
  const checks = precondition('timer', name, {
    probe: findingsProbe(name, ...(onCalendar === undefined ? [] : [checkCalendar({ onCalendar })])),
    refuse: (findings) => (findings.includes('calendar') ? calendarError(onCalendar) : foreignError(name, findings)),
  });
  const timerUnit = service(`${name}.timer`, { enabled: true, running: true });
  const probe = withFindings(
    timerUnit.probe,
    joinProbes(printOverrides({ name }), printFailure({ name })),
    (findings, { sub }) => listNotes(name, findings, sub),
  );
  const timerFile = unit(`${name}.timer`, { content: units.timer });
  const job = combine(
    'timer',
    name,
    [
      { resource: whileUpToDate(checks) },
      { resource: unit(`${name}.service`, { content: units.service }), label: `${name}.service` },
      { resource: timerFile, label: `${name}.timer` },
      { resource: extendBatchable(timerUnit, { probe }) },
    ],
    { subjects: [timerSubject(name)] },
  );
  const changesTimer = ([, , state]: readonly unknown[], prior: PriorChanges): boolean =>
    getAtPath(state, ['load']) === 'loaded' && differs(timerFile, state, prior);
  const isRescheduled = (state: readonly unknown[], prior: PriorChanges): boolean =>
    getAtPath(state.at(-1), ['sub']) === 'elapsed' || changesTimer(state, prior);

  // A file without [Install] cannot be enabled, but the one that replaces it can.
  const withNewFile = (state: readonly unknown[], prior: PriorChanges): readonly unknown[] => {
    const last = state.at(-1);
    const isStatic = isPlainMap(last) && last['file'] === 'static';
    return isStatic && changesTimer(state, prior) ? [...state.slice(0, -1), { ...last, file: 'disabled' }] : state;
  };

  const scheduled = extendBatchable(job, {
    diff: (state, prior) => [
      ...job.diff(withNewFile(state, prior), prior),
      ...(every !== undefined && changesTimer(state, prior) ? [dueRun(every)] : []),
    ],
    async apply(host, state, prior) {
      if (user !== undefined || shell !== undefined) await checkRunnable(host, options);

      const write = (): Promise<void> => job.apply(host, withNewFile(state, prior), prior);
      await (isRescheduled(state, prior) ? reschedule(host, timerUnit.id, onCalendar, write) : write());
    },
  });
  // A new schedule must be loaded before the timer is started again.
  return withBatchChanges(scheduled, (write, state, prior) =>
    isRescheduled(state, prior) ? { ...write, isAlone: true } : write,
  );
}

const differs = (part: AnyResource, state: unknown, prior: PriorChanges): boolean => part.diff(state, prior).length > 0;

const dueRun = (every: number): Change => ({
  path: `run the job now, unless it has run in the last ${every} s`,
  isDetail: true,
});

function listNotes(name: string, findings: readonly string[], sub: string): readonly Remark[] {
  const overrides = findings.filter((finding) => finding.startsWith('/'));
  const failed = `the last run of the timer ${name} failed; read journalctl -u ${name}.service on the host, and repeat it with systemctl start ${name}.service`;
  return [
    ...overrides.map((path) => overriddenFault(name, path)),
    ...withId(
      'timer-elapsed',
      sub === 'elapsed' ? [`the timer ${name} will not run again; check its schedule, or restart it`] : [],
    ),
    ...withId(failedJobNoteId, findings.includes(failedFinding) ? [failed] : []),
  ];
}

const overriddenFault = (name: string, path: string): Fault =>
  fault('timer-overridden', {
    message: `${path} replaces the schedule or the command of the timer ${name}`,
    fix: 'remove it with unitAbsent() and its dropIn, or declare it with unit()',
    isIntended: (declared) => declared.has(`unit ${path.slice(unitDir.length + 1)}`) || declared.has(`file ${path}`),
  });

/** Prints `foreign` if NAME.service belongs to a package, or was not written for a timer, and then what `extra` prints. */
function findingsProbe(name: string, ...extra: readonly Script[]): Probe<readonly string[]> {
  const printForeign = sh`
service=${`${name}.service`} first=
if [ -e "/usr/lib/systemd/system/$service" ] || [ -e "/lib/systemd/system/$service" ]; then
  echo foreign
elif [ -s ${unitDir}/"$service" ] && [ ! -e ${`${unitDir}/${name}.timer`} ]; then
  read -r first <${unitDir}/"$service"
  [ "$first" = ${jobHeader} ] && grep -qx Type=oneshot ${unitDir}/"$service" || echo foreign
fi`;
  const script = joinProbes(printForeign, ...extra);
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
  const traces = [...paths, linkPath(timerUnit), stampPath(timerUnit)];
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
