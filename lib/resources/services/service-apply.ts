import { commandFailed, type KonvergeError } from '../../core/errors.ts';
import { fault, refuseFault } from '../../core/faults.ts';
import { concurrentCheck } from '../../script/batch.ts';
import { type SplitCommand, withSplit } from '../../script/postponed.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { statePath } from '../../script/state-dir.ts';
import { stopOnFailure } from '../../script/stop-on-failure.ts';
import type { Writer } from '../contract.ts';
import { setFinalCheck } from '../final-checks.ts';
import { findingsAfter } from '../findings.ts';
import { discardBackups, restoreFiles } from '../handlers/rollback.ts';
import { stdoutUnlessLost } from '../incomplete-output.ts';
import { isProtected } from '../rollback/undo.ts';
import { crashCheck } from './crash-check.ts';
import type { PendingAction } from './pending-restart.ts';
import { reloadScript } from './reload.ts';
import type { ServiceOptions } from './service-options.ts';
import {
  formatLoaded,
  isUp,
  type ServiceState,
  type StartRecord,
  startRecordDir,
  startRecordPath,
} from './service-probe.ts';
import { unmask } from './unit.ts';
import { daemonReload, reloadGroup, startGroup } from './unit-batch.ts';
import { journalCommand, printForeignConfigDir, selectUserManager } from './user-manager.ts';
import { type Verification, writeMarker } from './verification.ts';

interface RecordContent extends Pick<StartRecord, 'restartDigest' | 'reloadDigest' | 'loaded'> {
  /** Sets `$versions` on the host, in place of `loaded`. */
  readonly readLoaded: Script;
  /** Replaces `loaded` if the daemon rejects the reload. */
  readonly rejected: StartRecord['loaded'];
}

interface Validation {
  readonly script: Script;
  /** The paths to roll back if the script fails. */
  readonly savedPaths: readonly string[];
}

/** The target value of each property, or undefined if it needs no change. */
export interface ServicePlan {
  readonly masked: boolean | undefined;
  readonly enabled: boolean | undefined;
  readonly running: boolean | undefined;
  readonly pending: PendingAction | undefined;
  readonly validation: Validation | undefined;
}

/** Returns how the plan makes the unit load its configuration. A start counts as a restart. */
export const loadingAction = ({ running, pending }: ServicePlan): PendingAction['action'] | undefined =>
  running === true ? 'restart' : pending?.action;

/** Such a plan interrupts nothing, so it can share a batch with its neighbors. */
export const onlyAdds = ({ masked, enabled, running, pending, validation }: ServicePlan): boolean =>
  (masked ?? pending ?? validation) === undefined && enabled !== false && running !== false;

export interface ServiceUpdate {
  readonly unit: string;
  readonly user: string | undefined;
  readonly plan: ServicePlan;
  readonly state: ServiceState;
  /** The start record to write, if any. */
  readonly record: RecordContent | undefined;
  readonly verification: Verification | undefined;
  /** The option of `service`. */
  readonly running: ServiceOptions['running'];
  readonly stayUpSeconds: number | undefined;
  readonly reloadCommand: Script;
}

/** Otherwise the unit may exit right after starting, as the kubelet does before it is configured. */
const mustStayUp = ({ running, stayUpSeconds }: ServiceUpdate): boolean =>
  running === true || stayUpSeconds !== undefined;

/** The time limit of the script. Each second of `stayUpSeconds` adds itself and the time of a check. */
const timeoutSeconds = 300;

/** The exit code after a systemctl failure. The output then contains the reason and the journal. */
const failureExitCode = 91;
const rolledBackExitCode = 92;
const rollbackFailedExitCode = 93;
const oneshotExitCode = 94;
const foreignDirExitCode = 95;

/** Applies the plan in one round trip. @throws CommandFailed with systemd's error and the last 20 journal lines */
export async function applyService(host: Writer, update: ServiceUpdate): Promise<void> {
  const { unit } = update;
  const script = applyScript(update);
  if (onlyAdds(update.plan)) withSplit(script, splitForBatch(update));
  const okCodes = [0, failureExitCode, rolledBackExitCode, rollbackFailedExitCode, oneshotExitCode, foreignDirExitCode];
  const timeout = timeoutSeconds + 2 * (update.stayUpSeconds ?? 0);
  const result = await host.run(script, { okCodes, timeout, what: `systemctl: ${unit}` });
  if (result.code === 0) return judgeFindings(host, update, stdoutUnlessLost(result).split('\n'));

  if (result.code === oneshotExitCode) {
    throw commandFailed(`${unit} is a oneshot unit that ran successfully, but it does not stay active`, {
      fix: 'set RemainAfterExit=yes in the unit, or start it from `onChange` or `timer` instead of `running: true`',
      touched: true,
    });
  }
  if (result.code === foreignDirExitCode) {
    const dir = result.stdout.toString().trim();
    throw commandFailed(`${unit} could not be enabled, because ${dir} does not belong to ${update.user}`, {
      fix: `run chown -hR ${update.user}:$(id -gn ${update.user}) ${dir} on the host`,
    });
  }
  if (result.code !== failureExitCode) throw validationError(update, result.code, result.stdout.toString());

  const [failure = '', ...output] = result.stdout.toString().split('\n');
  throw commandFailed(`${unit} ${failure}`, {
    command: `systemctl: ${unit}`,
    ran: script.text,
    said: output.join('\n').trim(),
    fix:
      update.state.load === 'not-found'
        ? `install the package that provides ${unit}, or correct the unit name`
        : `fix the error in the journal (${journalCommand(unit, update.user)} on the host), then run again`,
    touched: true,
  });
}

/** @param findings - the output of the script. The first word of each line says what it is. */
async function judgeFindings(host: Writer, update: ServiceUpdate, findings: readonly string[]): Promise<void> {
  const { unit, user, state, plan, stayUpSeconds, running } = update;
  const warnings = findingsAfter('warning', findings).join('\n');
  if (warnings !== '')
    host.note?.(`the configuration of ${unit} is valid, but has warnings:\n${warnings}`, 'validate-warning');

  const [rejection, ...errors] = findingsAfter('rejection', findings);
  if (rejection !== undefined) await handleRejection(host, update, rejection, errors);

  // Only a service has a number of restarts.
  const [restarts = '', sub, watchdog = ''] = findingsAfter('restarts', findings)[0]?.split(' ') ?? [];
  const subject = startRecordPath(state.id || unit, user);
  if (plan.running === false) setFinalCheck(host.host, subject, undefined);
  if (restarts === '') return;

  const isNew = loadingAction(plan) === 'restart' && stayUpSeconds === undefined && sub !== 'exited';
  const isOptional = running === 'any' && !mustStayUp(update);
  const started = { unit, user, restarts: Number(restarts), isNew, watchdog, isOptional };
  setFinalCheck(host.host, subject, crashCheck(host, started));
}

/** The start record keeps the reload pending. Only a service with `validate` has copies of its files. */
async function handleRejection(
  host: Writer,
  { unit, user, plan, reloadCommand }: ServiceUpdate,
  rejection: string,
  errors: readonly string[],
): Promise<void> {
  const savedPaths = plan.validation?.savedPaths ?? [];
  const said = errors.join('\n');
  const log = errors.length > 0 ? 'the output' : `the journal (${journalCommand(unit, user)} on the host)`;
  const describe = (outcome: string): KonvergeError | undefined =>
    refuseFault(
      fault('service-reload-rejected', {
        message: `${unit} ${rejection}${outcome}`,
        fix: `correct the error in ${log}, then run again`,
      }),
    )?.with({ said, touched: true });

  const error = describe('');
  if (error === undefined) {
    if (savedPaths.length > 0) await host.run(discardBackups(savedPaths), { what: `keep the files of ${unit}` });
    return;
  }
  if (savedPaths.length === 0) throw error;

  // A daemon without workers needs the reload to get them back.
  const script = lines(
    user === undefined ? sh`` : selectUserManager(user),
    restoreFiles(savedPaths),
    sh`[ -z "$unrestored" ] || exit ${rollbackFailedExitCode}`,
    sh`! systemctl is-active --quiet -- ${unit} || ${reloadCommand} || :`,
  );
  const { code } = await host.run(script, { okCodes: [0, rollbackFailedExitCode], what: `roll back ${unit}` });
  throw describe(`; ${describeRestore(code === 0)}`) ?? error;
}

const describeRestore = (isComplete: boolean): string =>
  isComplete ? 'its changed files were rolled back' : 'not all files could be rolled back';

/** For an error that goes on to list all that `withRollback` has restored. */
export const withoutRestoredFiles = (message: string): string =>
  message.replace(new RegExp(`(?:, and|;) ${describeRestore(true)}`), '');

function validationError({ unit, plan }: ServiceUpdate, code: number, output: string): KonvergeError {
  const outcome = describeRestore(code === rolledBackExitCode);
  return commandFailed(`the configuration of ${unit} is invalid; the unit was left as it was, and ${outcome}`, {
    command: `validate ${unit}`,
    ran: plan.validation?.script.text ?? '',
    said: output.trim(),
    fix: 'correct the error in the output, then run again',
    touched: true,
  });
}

/** Sets `$warnings`. systemd does not notice a restored unit file by itself, because that is older than the loaded one. */
const validationScript = (unit: string, { script, savedPaths }: Validation): Script => sh`
( ${stopOnFailure(`validate of ${unit}`, script)}
) </dev/null
code=$?
if [ "$code" != 0 ]; then
  ${restoreFiles(savedPaths)}
  if ${savedPaths.some((path) => path.includes('/systemd/')) ? sh`:` : sh`[ "$(property NeedDaemonReload)" = yes ]`}; then systemctl daemon-reload; fi
  cat "$log" >&3
  if [ -z "$unrestored" ]; then exit ${rolledBackExitCode}; fi
  exit ${rollbackFailedExitCode}
fi
warnings=$(grep -iwE 'warn|warning' "$log" | head -n 10)`;

function applyScript(update: ServiceUpdate): Script {
  const { unit, user, plan, state, record, verification, stayUpSeconds, reloadCommand } = update;
  const { masked, enabled, running, pending, validation } = plan;
  const action = loadingAction(plan);
  const id = state.id || unit;
  const isFatal = mustStayUp(update) ? sh`${isProtected} || [ "$rejection" = exited ]` : isProtected;
  const discardCopies = validation === undefined ? sh`` : discardBackups(validation.savedPaths);
  const checkConfigDirs = user === undefined ? sh`:` : sh`! ${printForeignConfigDir} >&3 || exit ${foreignDirExitCode}`;

  return lines(
    ...(user === undefined ? [] : [selectUserManager(user)]),
    prelude(unit),
    sh`rejection=`,
    // A user's units are plain files, and the one that changed may be the service of this timer or socket.
    user !== undefined && pending !== undefined
      ? sh`systemctl daemon-reload || fail 'could not be loaded: daemon-reload failed'`
      : sh``,
    validation === undefined ? sh`` : validationScript(unit, validation),
    action === 'reload' ? sh`` : discardCopies,
    running === false ? sh`systemctl stop -- ${unit} || fail 'could not be stopped'` : sh``,
    enabled === false ? sh`{ ${disableScript(id)}; } || fail 'could not be disabled'` : sh``,
    masked === true ? sh`systemctl mask -- ${id} || fail 'could not be masked'` : sh``,
    masked === false ? unmaskScript(unit, id) : sh``,
    enabled === true ? sh`systemctl enable -- ${id} || { ${checkConfigDirs}; fail 'could not be enabled'; }` : sh``,
    verification && action
      ? sh`${writeMarker(verification, action)} || fail 'could not be marked as unverified'`
      : sh``,
    running === true ? startScript(unit, 'start') : sh``,
    pending?.action === 'restart' ? startScript(unit, 'restart') : sh``,
    action === undefined ? sh`` : sh`first_restarts=$(property NRestarts)`,
    action === 'reload' ? reloadScript({ command: reloadCommand, isFatal }) : sh``,
    action === 'reload' && validation !== undefined
      ? lines(sh`if [ -z "$rejection" ]; then`, discardCopies, sh`fi`)
      : sh``,
    record === undefined ? sh`` : startRecordScript(update, record, selectVersions(record)),
    action !== undefined && mustStayUp(update) ? stabilityCheck(unit, action === 'reload', stayUpSeconds) : sh``,
    validation === undefined ? sh`` : sh`printf '%s\n' "$warnings" | sed -n 's/^./warning &/p' >&3`,
    action === 'reload' ? printRejection : sh``,
    action === undefined ? sh`` : printStart,
  );
}

/** The form of `applyScript` for a service that `allowBatching` admits to a batch. */
function splitForBatch(update: ServiceUpdate): SplitCommand {
  const { unit, plan, state, record } = update;
  // If systemd creates the link itself, its newer versions report every unit as outdated until the reload.
  const enable = sh`SYSTEMCTL_INSTALL_CLIENT_SIDE=1 systemctl enable --no-reload -- ${state.id || unit}`;
  // Also= enables other units, which a later start of the batch may want.
  const loadOthers = sh`! systemctl cat -- ${unit} 2>/dev/null | grep -q '^[[:space:]]*Also[[:space:]]*=' || ${daemonReload}`;
  // What follows a service may depend on it, so only timers share their wait.
  const isTimer = unit.endsWith('.timer');
  const now = lines(
    prelude(unit),
    plan.enabled === true ? sh`${enable} && { ${loadOthers}; } || fail 'could not be enabled'` : sh``,
    plan.running === true ? startScript(unit, 'start') : sh``,
    record === undefined ? sh`` : startRecordScript(update, record, record.readLoaded),
    plan.running === true && !isTimer ? stabilityCheck(unit, false) : sh``,
  );
  // The start has reset the number of restarts.
  const watch = lines(
    defineFail(unit),
    sh`rejection=`,
    isTimer ? stabilityCheck(unit, false) : failIfCrashed,
    sh`first_restarts=\${restarts:+0}`,
    printStart,
  );
  return {
    now,
    later: [
      ...(plan.enabled === true ? [daemonReload] : []),
      ...(plan.running === true ? [concurrentCheck(watch)] : []),
    ],
    // A unit that wants this one starts it only after the reload.
    group: plan.running === true || isUp(state) ? startGroup : reloadGroup,
  };
}

/** Sets `$restarts`, like `stabilityCheck`. */
const failIfCrashed = sh`[ "$(property ActiveState)" != failed ] || fail 'has crashed since its start'
restarts=$(property NRestarts)`;

const printStart = sh`[ "$rejection" = exited ] ||
  echo "restarts $first_restarts\${first_restarts:+ $(property SubState) $(property WatchdogUSec)}" >&3`;

const printRejection = sh`[ -z "$rejection" ] || { echo "$rejection_text"; print_reload_errors; } | sed 's/^/rejection /' >&3`;

/** Defines `property` and `fail`, and sends all other output to a log. */
const defineFail = (unit: string): Script => sh`
log=$(mktemp) || exit
trap 'rm -f "$log"' EXIT
exec 3>&1 >"$log" 2>&1
property() { systemctl show --value -p "$1" -- ${unit} 2>/dev/null; }
fail() {
  { printf '%s\n' "$1"; cat "$log"; journalctl -u ${unit} -n 20 --no-pager; } >&3 2>&1
  exit ${failureExitCode}
}`;

/** Like `defineFail`, and loads the unit if it is outdated. */
export const prelude = (unit: string): Script => sh`${defineFail(unit)}
if [ "$(property NeedDaemonReload)" = yes ]; then
  systemctl daemon-reload || fail 'could not be loaded: daemon-reload failed'
fi`;

/**
 * Removes both the runtime and the persistent enablement. Each command only removes one of them. They fail for a unit
 * whose file has been deleted, which cannot start any more.
 */
export const disableScript = (id: string): Script =>
  sh`systemctl disable --runtime --no-reload -- ${id} && systemctl disable -- ${id} ||
  { systemctl daemon-reload && [ "$(property LoadState)" = not-found ]; }`;

const unmaskScript = (unit: string, id: string): Script => sh`
{ ${unmask(id)}; } || fail 'could not be unmasked'
if [ "$(property LoadState)" = masked ]; then
  systemctl --no-pager cat -- ${unit}; fail 'is masked by its package; use a different unit'
fi`;

// reset-failed clears a previous start-limit-hit, which would block the start.
export const startScript = (unit: string, verb: 'start' | 'restart'): Script => sh`
systemctl reset-failed -- ${unit} >/dev/null 2>&1
${verb === 'restart' && unit.endsWith('.socket') ? restartSocket(unit) : sh`systemctl ${verb} -- ${unit}`} || fail ${`failed to ${verb}`}`;

/**
 * systemd closes a socket whose service is active, and then refuses to open it. Without a rollback, the service is not
 * stopped for that: it still has the old listener, and would not start again if the new one fails.
 */
const restartSocket = (unit: string): Script => sh`systemctl restart -- ${unit} || (
  ${isProtected} || exit
  triggered=$(property Triggers)
  [ -n "$triggered" ] && systemctl is-active --quiet -- "$triggered" && systemctl stop -- "$triggered" || exit
  systemctl reset-failed -- ${unit} "$triggered"
  systemctl restart -- ${unit}
  result=$?
  systemctl start -- "$triggered" && exit "$result"
)`;

/**
 * Writes the start record. It precedes the stability check, which may fail, because the next run must know what this
 * invocation was started with. The invocation is `-` if the unit is not running.
 */
function startRecordScript(
  { unit, user }: ServiceUpdate,
  { restartDigest, reloadDigest }: RecordContent,
  setVersions: Script,
): Script {
  const path = statePath(startRecordPath(unit, user));
  return sh`
invocation=$(property InvocationID)
${setVersions}
mkdir -p ${statePath(startRecordDir)} && printf '%s %s %s\n%s\n' "\${invocation:--}" ${restartDigest} ${reloadDigest} "$versions" > ${path}.new &&
mv -f ${path}.new ${path} || fail 'was updated, but its start record could not be written'`;
}

const selectVersions = ({ loaded, rejected }: RecordContent): Script => sh`versions=${formatLoaded(loaded)}
[ -z "$rejection" ] || versions=${formatLoaded(rejected)}`;

/** Checks that the unit stays active and is not restarted: for `seconds`, or else long enough to see an immediate crash. */
export function stabilityCheck(unit: string, isReloaded: boolean, seconds?: number): Script {
  const setDelays =
    seconds === undefined ? setDefaultDelays(unit, isReloaded) : sh`set -- $(seq ${seconds} | sed 's/.*/1/')`;
  const failure = seconds === undefined ? undefined : `did not stay up for ${seconds} s`;

  return sh`
restarts=$(property NRestarts)
${setDelays}
for delay; do
  sleep "$delay"
  case $(property ActiveState) in
    active | reloading) ;;
    *) [ "$(property Type) $(property Result)" != 'oneshot success' ] || [ "$(property RemainAfterExit)" = yes ] || exit ${oneshotExitCode}
      systemctl --no-pager --lines=0 status -- ${unit}; fail ${failure ?? 'exited right after starting'} ;;
  esac
  ${failure === undefined ? sh`` : sh`[ "$(property NRestarts)" = "$restarts" ] || fail ${failure}`}
done
if [ "$(property NRestarts)" != "$restarts" ]; then fail 'is in a restart loop'; fi`;
}

/**
 * Type=simple counts as started once it has forked, so an immediate crash takes a moment to show. Type=notify has reported
 * readiness (systemd.service(5)) and only gets the first check, except after a reload, where it may not have reported. So
 * does a timer, which has no process.
 */
const setDefaultDelays = (unit: string, isReloaded: boolean): Script => sh`
set -- ${unit.endsWith('.timer') ? sh`0.2` : sh`0.2 0.3 0.5`}
${isReloaded ? sh`` : sh`case $(property Type) in notify*) set -- 0.2 ;; esac`}`;
