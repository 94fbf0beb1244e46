import { badInput, commandFailed, type KonvergeError, refused } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { checkAccountName } from '../accounts/names.ts';
import type { Change, Ensurable, PriorChanges, Resource, Watch, Writer } from '../contract.ts';
import { backupDir, discardBackups, restorablePaths, restoreFiles } from '../handlers/rollback.ts';
import {
  collectDependencies,
  type Dependencies,
  findNewerFiles,
  findPendingAction,
  loadedVersions,
  type PendingAction,
} from './pending-restart.ts';
import {
  formatLoaded,
  type ServiceState,
  type StartRecord,
  serviceProbe,
  startRecordDir,
  startRecordPath,
} from './service-probe.ts';
import { unmask } from './unit.ts';
import { noManager, selectUserManager, startUserManager } from './user-manager.ts';

export interface ServiceOptions {
  /** Starts the unit at boot. A unit that cannot be enabled (static, generated) counts as enabled. */
  readonly enabled?: boolean;
  /** The default, `any`, neither starts nor stops the unit, but still restarts a running one if needed. */
  readonly running?: boolean | 'any';
  readonly masked?: boolean;
  /** Manages a unit of this user's systemd instance, and enables lingering so that it runs without a login. */
  readonly user?: string;
  /** Restarts a running unit if this run, or an interrupted one, has changed one of these resources. */
  readonly restartOn?: readonly Ensurable[];
  /** Like `restartOn`, for changes that only need a reload. */
  readonly reloadOn?: readonly Ensurable[];
  /**
   * Checks the whole configuration before the unit is started, restarted or reloaded: `` sh`nginx -t` ``. If it fails,
   * the files of `restartOn` and `reloadOn` are rolled back, and the unit is left as it is.
   */
  readonly validate?: Script;
}

/**
 * Manages a systemd unit's state, checks that it stays up after starting, and restarts it when `restartOn` changes.
 *
 * A pending restart is derived from the host, so an interrupted run cannot lose it. A start record stores the version
 * of each resource that the current invocation has loaded. Without one, stamps are compared with the start time.
 * @throws BadInput for contradictory options
 */
export function service(unit: string, desired: ServiceOptions): Resource<ServiceState> {
  checkOptions(unit, desired);
  const restart = collectDependencies('restart', desired.restartOn);
  const reload = collectDependencies('reload', desired.reloadOn);
  const dependencies = [...restart.items, ...reload.items];
  const { validate, user } = desired;
  const id = user === undefined ? unit : `${unit} of ${user}`;
  const savedPaths =
    validate === undefined ? [] : [...new Set(dependencies.flatMap(({ resource }) => restorablePaths(resource)))];
  const buildPlan = (state: ServiceState, prior: PriorChanges): ServicePlan => {
    const isApplied = prior.changed(self);
    // An inactive unit reads the current files whenever it starts.
    const isLoaded = isUp(state) && desired.running !== false;
    const pending = isLoaded ? findPendingAction([restart, reload], { state, prior, isApplied }) : undefined;
    const running = planRunning(state, desired);
    const isUnvalidated =
      savedPaths.some((path) => state.modified.has(backupDir(path))) ||
      (prior.check === true &&
        dependencies.some(({ resource }) => prior.changed(resource) && restorablePaths(resource).length > 0));
    const mustValidate = running === true || pending !== undefined || isUnvalidated;
    const validation = validate !== undefined && mustValidate ? { script: validate, savedPaths } : undefined;
    return { masked: planMasked(state, desired), enabled: planEnabled(state, desired), running, pending, validation };
  };
  const self: Resource<ServiceState> = {
    kind: 'service',
    id,
    probe: {
      ...serviceProbe(unit, [...restart.paths, ...reload.paths, ...savedPaths.map(backupDir)], user),
      notes: (state) => describeNewerFiles(id, isUp(state) ? findNewerFiles([restart, reload], state) : []),
    },
    diff: (state, prior) =>
      state.load === noManager
        ? [{ path: `enable lingering for ${user}, and set the unit's state` }]
        : describePlan(state, buildPlan(state, prior), findUnitProvider(unit, state, dependencies, prior)),
    refuse: (state) => (desired.enabled === false ? generatedUnitError(unit, state) : undefined),
    async apply(host, probed, prior) {
      let state = probed;
      if (user !== undefined && state.load === noManager) {
        await startUserManager(host, user);
        state = self.probe.parse((await host.run(self.probe.script, { what: `systemctl show ${id}` })).stdout);
      }
      const plan = buildPlan(state, prior);
      const loaded = loadedVersions([restart, reload], state, plan.pending?.action === 'reload');
      // The record's time is that of the last reload, which other roles compare their files with.
      const isRecorded = dependencies.length > 0 && (!isUp(state) || plan.pending !== undefined);
      const record = isRecorded ? { restartDigest: restart.digest, reloadDigest: reload.digest, loaded } : undefined;
      return applyService(host, { unit, user, plan, state, record, mustStayUp: desired.running === true });
    },
    watches: listWatches(dependencies, validate !== undefined),
    manages: listSettings(id, desired),
  };
  return self;
}

function describeNewerFiles(id: string, paths: readonly string[]): readonly string[] {
  const advice = 'restart or reload the unit if it has not loaded that change';
  if (paths.length === 0) return [];
  return [`${paths.join(', ')} changed after ${id} was started, but not through a resource that it watches; ${advice}`];
}

const listWatches = (dependencies: Dependencies['items'], backup: boolean): readonly Watch[] =>
  dependencies.flatMap(({ resource, files }) =>
    files === undefined || backup ? [{ resource, stamp: files === undefined, backup }] : [],
  );

function listSettings(unit: string, { enabled, running, masked }: ServiceOptions): Readonly<Record<string, string>> {
  const settings = Object.entries({ enabled, running, masked }).filter(([, value]) => typeof value === 'boolean');
  return Object.fromEntries(
    settings.map(([key, value]) => [`unit ${unit.replace(/\.service$/, '')} ${key}`, `${value}`]),
  );
}

function checkOptions(unit: string, desired: ServiceOptions): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9:_.@\\-]*$/.test(unit))
    throw badInput(`${unit} is not a valid systemd unit name`, { fix: 'use a name such as containerd.service' });
  if (desired.user !== undefined) checkAccountName(`service ${unit}`, desired.user);
  if (desired.masked === true && (desired.enabled === true || desired.running === true)) {
    throw badInput(`service ${unit}: a masked unit cannot be enabled or running`, {
      fix: 'remove masked, or remove enabled and running',
    });
  }
}

const isMasked = (state: ServiceState): boolean => state.load === 'masked' || state.file.startsWith('masked');
/** The UnitFileState of a mask in /run, which lasts until the next boot. */
const runtimeMask = 'masked-runtime';
const isUp = (state: ServiceState): boolean => state.active === 'active' || state.active === 'reloading';

function planMasked(state: ServiceState, desired: ServiceOptions): boolean | undefined {
  const shouldMask = desired.masked ?? (desired.enabled === true || desired.running === true ? false : isMasked(state));
  const isPersistent = desired.masked !== true || state.file !== runtimeMask;
  return shouldMask === isMasked(state) && isPersistent ? undefined : shouldMask;
}

// Enabling does not change the states `indirect` and `alias`, so they must count as enabled to converge.
const startsAtBoot: ReadonlySet<string> = new Set(['enabled', 'static', 'indirect', 'alias', 'generated', 'transient']);
const canBeDisabled: ReadonlySet<string> = new Set(['enabled', 'enabled-runtime', 'linked', 'linked-runtime']);

/** Refuses to disable a generated unit, which systemctl cannot do. */
function generatedUnitError(unit: string, { generatedFrom }: ServiceState): KonvergeError | undefined {
  if (generatedFrom === undefined) return undefined;
  return refused(`${unit} is generated from ${generatedFrom} at boot, so systemctl cannot disable it`, {
    fix: `remove it from ${generatedFrom}, or set masked: true`,
  });
}

function planEnabled(state: ServiceState, { enabled }: ServiceOptions): boolean | undefined {
  const isUpToDate = enabled ? startsAtBoot.has(state.file) : !canBeDisabled.has(state.file);
  return isUpToDate ? undefined : enabled;
}

function planRunning(state: ServiceState, { running: desired = 'any' }: ServiceOptions): boolean | undefined {
  if (desired === 'any') return undefined;
  const isDown = state.active === 'inactive' || state.active === 'failed';
  return (desired ? isUp(state) : isDown) ? undefined : desired;
}

/**
 * Names the earlier step that installs or unmasks the unit, or returns undefined if its state is already known. The
 * unit's enablement symlinks may still exist, but systemd only reports them after that step.
 */
function findUnitProvider(
  name: string,
  state: ServiceState,
  dependencies: Dependencies['items'],
  prior: PriorChanges,
): string | undefined {
  // `bad` means that the file was deleted while systemd still has the unit in memory.
  if (state.file !== '' && state.file !== 'bad' && !isMasked(state)) return undefined;
  const unit = dependencies.find(({ resource }) => resource.kind === 'unit' && prior.changed(resource))?.resource.id;
  if (unit !== undefined) return `unit ${unit}`;
  return isMasked(state) ? undefined : `the package that provides ${name}`;
}

function describePlan(state: ServiceState, plan: ServicePlan, dependsOn: string | undefined): readonly Change[] {
  const { masked, enabled, running, pending, validation } = plan;
  const changes: Change[] = validation === undefined ? [] : [{ path: 'validate the configuration' }];
  const dependency = dependsOn === undefined ? {} : { dependsOn };
  const fileState = state.file || 'not installed';
  if (masked !== undefined) {
    const mask = state.file === runtimeMask ? 'mask permanently' : 'mask';
    changes.push({ path: masked ? mask : 'unmask', ...dependency });
  }
  if (enabled !== undefined)
    changes.push({ path: describeAction(enabled ? 'enable' : 'disable', fileState), ...dependency });
  if (running !== undefined) changes.push({ path: describeAction(running ? 'start' : 'stop', describeActive(state)) });
  if (pending !== undefined) changes.push({ path: `${pending.action} to load ${pending.outdated.join(', ')}` });
  return changes;
}

/** Adds the current state to the verb, unless the verb already implies it. */
const describeAction = (verb: string, current: string): string =>
  ['enabled', 'disabled', 'active', 'inactive'].includes(current) ? verb : `${verb} (currently ${current})`;

const describeActive = ({ load, active, sub }: ServiceState): string => {
  if (load === 'not-found') return 'not installed';
  return active === 'activating' || active === 'deactivating' ? `${active}, ${sub}` : active;
};

type RecordContent = Pick<StartRecord, 'restartDigest' | 'reloadDigest' | 'loaded'>;

interface Validation {
  readonly script: Script;
  /** The paths to roll back if the script fails. */
  readonly savedPaths: readonly string[];
}

/** The target value of each property, or undefined if it needs no change. */
interface ServicePlan {
  readonly masked: boolean | undefined;
  readonly enabled: boolean | undefined;
  readonly running: boolean | undefined;
  readonly pending: PendingAction | undefined;
  readonly validation: Validation | undefined;
}

interface ServiceUpdate {
  readonly unit: string;
  readonly user: string | undefined;
  readonly plan: ServicePlan;
  readonly state: ServiceState;
  /** The start record to write, if any. */
  readonly record: RecordContent | undefined;
  /** False if the unit may exit right after starting, as the kubelet does before it is configured. */
  readonly mustStayUp: boolean;
}

/** The exit code after a systemctl failure. The output then contains the reason and the journal. */
const failureExitCode = 91;
const rolledBackExitCode = 92;
const rollbackFailedExitCode = 93;
const oneshotExitCode = 94;

/** Applies the plan in one round trip. @throws CommandFailed with systemd's error and the last 20 journal lines */
async function applyService(host: Writer, update: ServiceUpdate): Promise<void> {
  const { unit } = update;
  const script = applyScript(update);
  const okCodes = [0, failureExitCode, rolledBackExitCode, rollbackFailedExitCode, oneshotExitCode];
  const result = await host.run(script, { okCodes, what: `systemctl: ${unit}` });
  if (result.code === 0) return;
  if (result.code === oneshotExitCode) {
    throw commandFailed(`${unit} is a oneshot unit that ran successfully, but it does not stay active`, {
      fix: 'set RemainAfterExit=yes in the unit, or start it from `onChange` or `timer` instead of `running: true`',
      touched: true,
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
        : `fix the error in the journal (journalctl ${update.user === undefined ? '-u' : '--user-unit'} ${unit} on the host), then run again`,
    touched: true,
  });
}

function validationError({ unit, plan }: ServiceUpdate, code: number, output: string): KonvergeError {
  const outcome =
    code === rolledBackExitCode ? 'its changed files were rolled back' : 'not all files could be rolled back';
  return commandFailed(`the configuration of ${unit} is invalid; the unit was left as it was, and ${outcome}`, {
    command: `validate ${unit}`,
    ran: plan.validation?.script.text ?? '',
    said: output.trim(),
    fix: 'correct the error in the output, then run again',
    touched: true,
  });
}

const validationScript = ({ script, savedPaths }: Validation): Script => sh`
if ! ( ${script}
) </dev/null; then
  ${restoreFiles(savedPaths)}
  if [ "$(property NeedDaemonReload)" = yes ]; then systemctl daemon-reload; fi
  cat "$log" >&3
  if [ -z "$unrestored" ]; then exit ${rolledBackExitCode}; fi
  exit ${rollbackFailedExitCode}
fi
${discardBackups(savedPaths)}`;

function applyScript({ unit, user, plan, state, record, mustStayUp }: ServiceUpdate): Script {
  const { masked, enabled, running, pending, validation } = plan;
  const id = state.id || unit;
  return lines(
    ...(user === undefined ? [] : [selectUserManager(user)]),
    prelude(unit),
    validation === undefined ? sh`` : validationScript(validation),
    running === false ? sh`systemctl stop -- ${unit} || fail 'could not be stopped'` : sh``,
    enabled === false ? sh`{ ${disableScript(id)}; } || fail 'could not be disabled'` : sh``,
    masked === true ? sh`systemctl mask -- ${id} || fail 'could not be masked'` : sh``,
    masked === false ? unmaskScript(unit, id) : sh``,
    enabled === true ? sh`systemctl enable -- ${id} || fail 'could not be enabled'` : sh``,
    running === true ? startScript(unit, 'start') : sh``,
    pending?.action === 'restart' ? startScript(unit, 'restart') : sh``,
    pending?.action === 'reload' ? sh`systemctl reload-or-restart -- ${unit} || fail 'failed to reload'` : sh``,
    record === undefined ? sh`` : startRecordScript(startRecordPath(unit, user), record),
    (running === true || pending !== undefined) && mustStayUp
      ? stabilityCheck(unit, pending?.action === 'reload')
      : sh``,
  );
}

const prelude = (unit: string): Script => sh`
log=$(mktemp) || exit
trap 'rm -f "$log"' EXIT
exec 3>&1 >"$log" 2>&1
property() { systemctl show --value -p "$1" -- ${unit} 2>/dev/null; }
fail() {
  { printf '%s\n' "$1"; cat "$log"; journalctl -u ${unit} -n 20 --no-pager; } >&3 2>&1
  exit ${failureExitCode}
}
if [ "$(property NeedDaemonReload)" = yes ]; then
  systemctl daemon-reload || fail 'could not be loaded: daemon-reload failed'
fi`;

/** Removes both the runtime and the persistent enablement. Each command only removes one of them. */
const disableScript = (id: string): Script =>
  sh`systemctl disable --runtime --no-reload -- ${id} && systemctl disable -- ${id}`;

const unmaskScript = (unit: string, id: string): Script => sh`
{ ${unmask(id)}; } || fail 'could not be unmasked'
if [ "$(property LoadState)" = masked ]; then
  systemctl --no-pager cat -- ${unit}; fail 'is masked by its package; use a different unit'
fi`;

// reset-failed clears a previous start-limit-hit, which would block the start.
const startScript = (unit: string, verb: 'start' | 'restart'): Script => sh`
systemctl reset-failed -- ${unit} >/dev/null 2>&1
systemctl ${verb} -- ${unit} || fail ${`failed to ${verb}`}`;

/**
 * Writes the start record. It precedes the stability check, which may fail, because the next run must know what this
 * invocation was started with. The invocation is `-` if the unit is not running.
 */
function startRecordScript(path: string, { restartDigest, reloadDigest, loaded }: RecordContent): Script {
  return sh`
invocation=$(property InvocationID)
mkdir -p ${startRecordDir} && printf '%s %s %s\n%s\n' "\${invocation:--}" ${restartDigest} ${reloadDigest} ${formatLoaded(loaded)} > ${path}.new &&
mv -f ${path}.new ${path} || fail 'was updated, but its start record could not be written'`;
}

/**
 * Checks that the unit stays active. Type=simple counts as started once it has forked, so an immediate crash takes a
 * moment to show. Type=notify has reported readiness (systemd.service(5)) and only gets the first check, except after a
 * reload, where it may not have reported.
 */
const stabilityCheck = (unit: string, isReloaded: boolean): Script => sh`
restarts=$(property NRestarts)
set -- 0.2 0.3 0.5
${isReloaded ? sh`` : sh`case $(property Type) in notify*) set -- 0.2 ;; esac`}
for delay; do
  sleep "$delay"
  case $(property ActiveState) in
    active | reloading) ;;
    *) [ "$(property Type) $(property Result)" != 'oneshot success' ] || exit ${oneshotExitCode}
      systemctl --no-pager --lines=0 status -- ${unit}; fail 'exited right after starting' ;;
  esac
done
if [ "$(property NRestarts)" != "$restarts" ]; then fail 'is in a restart loop'; fi`;
