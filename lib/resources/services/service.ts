import { type KonvergeError, refused } from '../../core/errors.ts';
import { formerServiceProbe } from '../../migrations/former-probes.ts';
import { formerly } from '../../migrations/handler-keys.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change, PriorChanges, Probe, Resource, ResourceTraits, Watch } from '../contract.ts';
import { backupDir, restorablePaths } from '../handlers/rollback.ts';
import { triggeredBy } from '../handlers/watch.ts';
import { onlyRootCan, toActAs } from '../needs-root.ts';
import { type Note, notesFrom } from '../note-ids.ts';
import { undoneBy } from '../rollback/undo.ts';
import { withExistence } from '../subjects/existence.ts';
import { serviceSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { managesUnit } from './idle-unit.ts';
import {
  collectDependencies,
  type Dependencies,
  findNewerFiles,
  findPendingAction,
  loadedVersions,
  type PendingAction,
  readVersions,
  rejectedVersions,
  type UnitView,
} from './pending-restart.ts';
import { applyService, loadingAction, type ServicePlan, type ServiceUpdate } from './service-apply.ts';
import { allowBatching } from './service-batch.ts';
import { checkOptions, type ServiceOptions } from './service-options.ts';
import { isUp, type ServiceState, serviceProbe, startRecordPath } from './service-probe.ts';
import { cannotBeEnabled, type DeclaredService, listRemarks } from './service-remarks.ts';
import { undoService } from './service-undo.ts';
import { withSshSocketCheck } from './ssh-socket.ts';
import { manualRestart } from './started-settings.ts';
import { unitSetting } from './unit-name.ts';
import { noManager, startUserManager } from './user-manager.ts';
import { findUnverifiedAction, listMarkers, verifyService } from './verification.ts';

export type { ServiceOptions };

/**
 * Manages a systemd unit's state, checks that it stays up after starting, and restarts it when `restartOn` changes.
 *
 * A pending restart is derived from the host, so an interrupted run cannot lose it. A start record stores the version
 * of each resource that the current invocation has loaded. Without one, stamps are compared with the start time.
 * @throws BadInput for contradictory options
 * @example
 * ```ts
 * const site = file('/etc/nginx/conf.d/shop.conf', { from: 'shop.conf' });
 * await ensure(site, service('nginx', { enabled: true, running: true, reloadOn: [site], validate: sh`nginx -t` }));
 * ```
 */
export function service(unit: string, desired: ServiceOptions): Resource<ServiceState> {
  return serviceWithReload(unit, desired, sh`systemctl reload-or-restart -- ${unit}`);
}

/** Like `service`, for a unit whose own reload does more than `reloadOn` needs. */
export function serviceWithReload(
  unit: string,
  desired: ServiceOptions,
  reloadCommand: Script,
): Resource<ServiceState> {
  checkOptions(unit, desired);
  const { running, validate, verify, stayUpSeconds, user } = desired;

  const id = user === undefined ? unit : `${unit} of ${user}`;
  const restart = collectDependencies('restart', desired.restartOn, id);
  const reload = collectDependencies('reload', desired.reloadOn, id);
  const dependencies = [...restart.items, ...reload.items];
  const savedPaths =
    validate === undefined ? [] : [...new Set(dependencies.flatMap(({ resource }) => restorablePaths(resource)))];
  const backupDirs = savedPaths.map(backupDir);
  const verification = (verify ?? stayUpSeconds) === undefined ? undefined : { unit, user, check: verify };
  const markers = verification ? listMarkers(verification) : [];
  const probedPaths = [...restart.paths, ...reload.paths, ...backupDirs, ...markers];
  const settings = { unit, user, verification, stayUpSeconds, reloadCommand, running };

  const buildPlan = (state: ServiceState, prior: PriorChanges): ServicePlan => {
    const unverified = verification && findUnverifiedAction(verification, state);
    const view = { state, prior, isApplied: prior.changed(self), unverified };
    return planService(desired, [restart, reload], savedPaths, view);
  };

  const self: Resource<ServiceState> = {
    ...kindWithTraits('service', { isHandler: true, alternates: true, ...declareSubject(unit, desired) }),
    id,
    probe: {
      ...withNotes(serviceProbe(unit, probedPaths, user, running), { ...desired, id, unit }, [restart, reload]),
      ...formerly(formerServiceProbe({ id, unit, user, dependencies, backupDirs, markers })),
    },
    diff: (state, prior) =>
      state.load === noManager
        ? [{ path: `enable lingering for ${user}, and set the unit's state` }]
        : describePlan(state, buildPlan(state, prior), findUnitProvider(unit, state, dependencies, prior)),
    refuse: (state) => (desired.enabled === false ? generatedUnitError(unit, state) : undefined),
    needsRoot: () => (user === undefined ? toManageSystemUnits() : toActAs(user)),
    async apply(host, probed, prior) {
      let state = probed;
      if (user !== undefined && state.load === noManager) {
        await startUserManager(host, user);
        state = self.probe.parse((await host.run(self.probe.script, { what: `systemctl show ${id}` })).stdout);
      }

      const plan = buildPlan(state, prior);
      const record = planRecord(restart, reload, state, plan);
      await applyService(host, { ...settings, plan, state, record });
      if (verification && loadingAction(plan) !== undefined) await verifyService(host, verification, prior);
    },
    watches: listWatches(dependencies, validate !== undefined),
    ...triggeredBy(dependencies.map(({ resource }) => resource)),
    manages: listSettings(id, desired),
    ...managesUnit({ unit, user, isOptional: running === 'any' || running === false }),
    ...undoneBy((state: ServiceState) => ({
      ...undoService(unit, user, reload.items.length > 0 ? reloadCommand : undefined),
      isRunning: isUp(state),
      records: [startRecordPath(unit, user), ...markers, ...backupDirs],
    })),
  };
  return allowBatching(withExistence(self, isInUse), { unit, desired, dependencies, buildPlan });
}

const toManageSystemUnits = onlyRootCan("manage system units; for a unit of the login user, set the service's `user`");

/** Whether there is anything to disable or to stop. */
const isInUse = (state: ServiceState): boolean =>
  state.load !== noManager &&
  (planEnabled(state, { enabled: false }) !== undefined || planRunning(state, { running: false }) !== undefined);

function withNotes(
  probe: Probe<ServiceState>,
  declared: Omit<DeclaredService, 'hasHandlers'>,
  all: readonly Dependencies[],
): Probe<ServiceState> {
  const hasHandlers = all.some(({ items }) => items.length > 0);
  const notes = notesFrom((state: ServiceState) => [
    ...describeNewerFiles(declared.id, isUp(state) ? findNewerFiles(all, state) : []),
    ...listRemarks({ ...declared, hasHandlers }, state),
  ]);
  // The id of a user's unit is never that of sshd.
  return withSshSocketCheck(declared.id, { ...probe, ...notes });
}

function declareSubject(unit: string, { enabled, running, masked, user }: ServiceOptions): ResourceTraits {
  const subjects = [serviceSubject(unit, user)];
  if (enabled === true || running === true) return { subjects };
  return enabled === false || masked === true ? { absentSubjects: subjects } : {};
}

function planService(
  desired: ServiceOptions,
  all: readonly Dependencies[],
  savedPaths: readonly string[],
  view: UnitView,
): ServicePlan {
  const { state, prior } = view;
  const { validate } = desired;
  // An inactive unit reads the current files whenever it starts.
  const isLoaded = isUp(state) && desired.running !== false;
  const pending = isLoaded ? findPendingAction(all, view) : undefined;
  const running = planRunning(state, desired, view.isApplied);
  const dependencies = all.flatMap(({ items }) => items);
  const isUnvalidated =
    savedPaths.some((path) => state.modified.has(backupDir(path))) ||
    (prior.check === true &&
      dependencies.some(({ resource }) => prior.changed(resource) && restorablePaths(resource).length > 0));
  const mustValidate = running === true || pending !== undefined || isUnvalidated;
  const validation = validate !== undefined && mustValidate ? { script: validate, savedPaths } : undefined;
  return { masked: planMasked(state, desired), enabled: planEnabled(state, desired), running, pending, validation };
}

function planRecord(
  restart: Dependencies,
  reload: Dependencies,
  state: ServiceState,
  { pending }: ServicePlan,
): ServiceUpdate['record'] {
  // The record's time is that of the last reload, which other roles compare their files with.
  const hasDependencies = restart.items.length + reload.items.length > 0;
  if (!hasDependencies || (isUp(state) && pending === undefined)) return undefined;

  const loaded = loadedVersions([restart, reload], state, pending?.action === 'reload');
  return {
    restartDigest: restart.digest,
    reloadDigest: reload.digest,
    loaded,
    readLoaded: readVersions([restart, reload]),
    rejected: rejectedVersions(loaded, reload),
  };
}

function describeNewerFiles(id: string, paths: readonly string[]): readonly Note[] {
  const advice = 'restart or reload the unit if it has not loaded that change';
  if (paths.length === 0) return [];
  const text = `${paths.join(', ')} changed after ${id} was started, but not through a resource that it watches; ${advice}`;
  return [{ id: 'service-newer-files', text }];
}

const listWatches = (dependencies: Dependencies['items'], backup: boolean): readonly Watch[] =>
  dependencies.flatMap(({ resource, files }) =>
    files === undefined || backup ? [{ resource, stamp: files === undefined, backup }] : [],
  );

function listSettings(
  unit: string,
  { enabled, running, masked, restartOn }: ServiceOptions,
): Readonly<Record<string, string>> {
  // A masked unit can be neither enabled nor started.
  const isUsed = enabled === true || running === true;
  const settings = Object.entries({ enabled, running, masked: masked ?? (isUsed ? false : undefined) }).filter(
    ([, value]) => typeof value === 'boolean',
  );
  return {
    ...Object.fromEntries(settings.map(([key, value]) => [unitSetting(unit, key), `${value}`])),
    ...(restartOn?.length === 0 && { [manualRestart(unit)]: 'true' }),
  };
}

const isMasked = (state: ServiceState): boolean => state.load === 'masked' || state.file.startsWith('masked');
/** The UnitFileState of a mask in /run, which lasts until the next boot. */
const runtimeMask = 'masked-runtime';

function planMasked(state: ServiceState, desired: ServiceOptions): boolean | undefined {
  const shouldMask = desired.masked ?? (desired.enabled === true || desired.running === true ? false : isMasked(state));
  const isPersistent = desired.masked !== true || state.file !== runtimeMask;
  return shouldMask === isMasked(state) && isPersistent ? undefined : shouldMask;
}

const canBeDisabled: ReadonlySet<string> = new Set(['enabled', 'enabled-runtime', 'linked', 'linked-runtime']);

/** Refuses to disable a generated unit, which systemctl cannot do. */
function generatedUnitError(unit: string, { generatedFrom }: ServiceState): KonvergeError | undefined {
  if (generatedFrom === undefined) return undefined;
  return refused(`${unit} is generated from ${generatedFrom} at boot, so systemctl cannot disable it`, {
    fix: `remove it from ${generatedFrom}, or set masked: true`,
  });
}

function planEnabled(state: ServiceState, { enabled }: ServiceOptions): boolean | undefined {
  const isUpToDate = enabled
    ? state.file === 'enabled' || cannotBeEnabled.has(state.file)
    : !canBeDisabled.has(state.file);
  return isUpToDate ? undefined : enabled;
}

function planRunning(
  state: ServiceState,
  { running: desired = 'any' }: ServiceOptions,
  isApplied = false,
): boolean | undefined {
  if (desired === 'any') return undefined;
  const isDown = state.active === 'inactive' || state.active === 'failed';
  // A batch probes a service long after its start. If it has crashed since, the final check sees whether it recovers.
  const isRestarting = state.isBetweenRuns === true || (isApplied && state.active === 'activating');
  return (desired ? isUp(state) || isRestarting : isDown) ? undefined : desired;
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
  if (pending !== undefined) changes.push({ path: describePending(pending) });
  return changes;
}

const describePending = ({ action, outdated }: PendingAction): string =>
  outdated.length > 0 ? `${action} to load ${outdated.join(', ')}` : `${action}, because its last check has not passed`;

/** Adds the current state to the verb, unless the verb already implies it. */
const describeAction = (verb: string, current: string): string =>
  ['enabled', 'disabled', 'active', 'inactive'].includes(current) ? verb : `${verb} (currently ${current})`;

const describeActive = ({ load, active, sub }: ServiceState): string => {
  if (load === 'not-found') return 'not installed';
  return active === 'activating' || active === 'deactivating' ? `${active}, ${sub}` : active;
};
