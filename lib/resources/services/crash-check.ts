// Finds a service that has crashed since konverge started or reloaded it.

import { type Fault, fault } from '../../core/faults.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { type FinalCheck, settleSeconds } from '../final-checks.ts';
import { readFields } from '../parse.ts';
import { journalCommand, selectUserManager } from './user-manager.ts';

export interface StartedService {
  readonly unit: string;
  readonly user: string | undefined;
  /** systemd's NRestarts when konverge started or reloaded it. */
  readonly restarts: number;
  /** Set if it was started, and `stayUpSeconds` has not watched it. */
  readonly isNew: boolean;
  /** As systemd prints it, such as `8s`. */
  readonly watchdog: string;
  /** Set if the author has said that the unit need not run. */
  readonly isOptional: boolean;
}

/** A longer watchdog would cost a healthy host too much time. */
const maxWatchdogSeconds = 15;

export function secondsToSettle(watchdog: string): number {
  const seconds = Number(/^([\d.]+)s$/.exec(watchdog)?.[1] ?? 0);
  return Math.max(settleSeconds, seconds <= maxWatchdogSeconds ? seconds + 1 : 0);
}

export function crashCheck(host: Writer, service: StartedService): FinalCheck {
  const { unit, user, restarts, isNew, watchdog, isOptional } = service;
  const seconds = Math.ceil(secondsToSettle(watchdog));
  const started = `after this run started or reloaded it`;
  const journal = `the journal (${journalCommand(unit, user)} on the host)`;

  return {
    script: lines(user === undefined ? sh`` : selectUserManager(user), printCrashState(unit, restarts, seconds)),
    notBefore: performance.now() + (isNew && !isOptional ? seconds * 1000 : 0),
    maxWaitSeconds: seconds,
    endsBatch: true,
    judge(output): readonly Fault[] {
      const crash = findCrash(output.toString(), restarts);
      if (crash === undefined) return [];

      const message = `${unit} did not stay up ${started}: ${crash.text}`;
      if (crash.isDown && !isOptional)
        return [fault('service-crashed', { message, fix: `correct the error in ${journal}, then run again` })];
      host.note?.(`${message}; the cause is in ${journal}`, 'service-crashed');
      return [];
    },
  };
}

const properties =
  'LoadState,ActiveState,SubState,Result,NRestarts,ExecMainStartTimestampMonotonic,ExecMainExitTimestampMonotonic,ActiveEnterTimestampMonotonic,ActiveExitTimestampMonotonic';

/** A unit in a restart loop is up most of the time. So after a restart, the new process must reach the same age. */
const printCrashState = (unit: string, restarts: number, seconds: number): Script => sh`
property() { TZ=UTC systemctl show --value -p "$1" -- ${unit}; }
seen=$(property NRestarts)
if [ "\${seen:-0}" -gt ${restarts} ] && [ "$(property ActiveState)" != failed ]; then
  echo "SeenRestarts=$seen"
  ${awaitAge(seconds)}
  if ${restartsWithoutFailure}; then echo EndsCleanly=yes; fi
fi
systemctl show -p ${properties} -- ${unit}`;

/** The messages "Failed with result" and "Scheduled restart job" (sd-messages.h). In a crash loop, they alternate. */
const [failed, restarted] = ['d9b373ed55a64feb8242e02dbe79a49c', '5eb03494b6584870a536b337290809b3'];

/**
 * Succeeds for a unit whose process ends with 0 by design, such as a worker with a limit of jobs. systemd resets `Result`
 * at each start, so only the journal knows. It needs `property`.
 */
const restartsWithoutFailure: Script = sh`(id=$(property Id); set -- MESSAGE_ID=${failed} MESSAGE_ID=${restarted}
case $(timeout 5 journalctl -q --boot=0 -n 2 -o export --output-fields=MESSAGE_ID "$@" "UNIT=$id" + "$@" "USER_UNIT=$id" 2>/dev/null) in
  *${failed}*) exit 1 ;; *${restarted}*) exit 0 ;; *) exit 1 ;;
esac)`;

/** Waits until the main process, if it lasts, is older than this. It needs `property`. */
const awaitAge = (seconds: number): Script => sh`now=$(date +%s)
age=$((now - $(date -d "$(property ExecMainStartTimestamp)" +%s 2>/dev/null || echo "$now")))
[ "$age" -gt ${seconds} ] || sleep $((age > 0 ? ${seconds} + 1 - age : ${seconds}))`;

/**
 * For a probe, which has the properties of all its units in `$shown`. Prints `looping ID=yes` for a unit that is only
 * between two crashes, or has crashed since `$shown` was read. It waits only for one that systemd has restarted several times, and just now.
 */
export const printRestartLoops = (units: readonly string[]): Script => sh`case $shown in *NRestarts=[1-9]*)
  property() { systemctl show --value -p "$1" -- "$unit"; }
  for unit in ${units}; do
    seen=$(property NRestarts)
    [ "\${seen:-0}" -ge 2 ] || continue
    case $(systemctl show -p SubState,Result -- "$unit") in
      *SubState=running*) ;; *Result=success*) continue ;; *SubState=auto-restart*) ;; *) continue ;;
    esac
    if ${restartsWithoutFailure}; then continue; fi
    ${awaitAge(settleSeconds)}
    [ "$(property NRestarts) $(property SubState)" = "$seen running" ] || echo "looping $(property Id)=yes"
  done ;;
esac`;

interface Crash {
  readonly text: string;
  /** False if the unit has recovered. */
  readonly isDown: boolean;
}

/** A unit that is only inactive has not crashed: a later step may have stopped it. */
function findCrash(output: string, earlierRestarts: number): Crash | undefined {
  const field = readFields(output.split('\n'), '=');
  if (field('LoadState') !== 'loaded' || field('ActiveState') === 'inactive') return undefined;

  const hasFailed = field('ActiveState') === 'failed';
  if (hasFailed && wasStopped(field)) return undefined;
  if ((hasFailed || field('SubState')?.startsWith('auto-restart') === true) && field('Result') !== 'success')
    return { text: `it has failed (${field('Result')})`, isDown: true };

  if (field('EndsCleanly') === 'yes') return undefined;

  const restarts = Number(field('NRestarts'));
  if (restarts > Number(field('SeenRestarts'))) return { text: 'it is in a restart loop', isDown: true };
  return restarts > earlierRestarts ? { text: 'systemd has had to restart it', isDown: false } : undefined;
}

/** A program that exits with an error on SIGTERM leaves a stopped unit failed. Its process ended after the unit was left. */
function wasStopped(field: (key: string) => string | undefined): boolean {
  const time = (event: string): number => Number(field(`${event}TimestampMonotonic`));
  return (
    ['exit-code', 'signal', 'timeout'].includes(field('Result') ?? '') &&
    time('ExecMainStart') <= time('ActiveEnter') &&
    time('ActiveEnter') < time('ActiveExit') &&
    time('ActiveExit') < time('ExecMainExit')
  );
}
