import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import type { AnyResource, Change, PriorChanges, Resource } from '../contract.ts';
import { collectDependencies, type Dependencies, findPendingAction } from './pending-restart.ts';
import { applyService, type ServicePlan } from './service-apply.ts';
import { type ServiceState, serviceProbe } from './service-probe.ts';

export interface ServiceOptions {
  /** Starts the unit at boot. A unit that cannot be enabled (static, generated) counts as enabled. */
  readonly enabled?: boolean;
  /** The default, `any`, neither starts nor stops the unit, but still restarts a running one if needed. */
  readonly running?: boolean | 'any';
  readonly masked?: boolean;
  /** Restarts the unit if it is running with an outdated version of these resources. Each needs a restart trigger. */
  readonly restartOn?: readonly AnyResource[];
  /** Like `restartOn`, for changes that only need a reload. */
  readonly reloadOn?: readonly AnyResource[];
}

/**
 * Manages a systemd unit's state, checks that it stays up after starting, and restarts it when `restartOn` changes.
 *
 * A pending restart is derived from the host, so an interrupted run cannot lose it. A start record stores the digest
 * that konverge started the current invocation with. Without a valid record, file mtimes and this run's changes decide.
 * @throws BadInput for contradictory options, or a `restartOn` resource without a restart trigger
 */
export function service(unit: string, desired: ServiceOptions): Resource<ServiceState> {
  checkOptions(unit, desired);
  const restart = collectDependencies(unit, desired.restartOn);
  const reload = collectDependencies(unit, desired.reloadOn);
  const dependencies = [...restart.items, ...reload.items];
  const digests = dependencies.length > 0 ? { restart: restart.digest, reload: reload.digest } : undefined;
  const buildPlan = (state: ServiceState, prior: PriorChanges): ServicePlan => ({
    masked: planMasked(state, desired),
    enabled: planEnabled(state, desired),
    running: planRunning(state, desired),
    // An inactive unit reads the current files whenever it starts.
    pending: isUp(state) && desired.running !== false ? findPendingAction(state, restart, reload, prior) : undefined,
  });
  return {
    kind: 'service',
    id: unit,
    probe: serviceProbe(unit, [...restart.paths, ...reload.paths]),
    diff: (state, prior) =>
      describePlan(state, buildPlan(state, prior), findUnitProvider(unit, state, dependencies, prior)),
    refuse: (state) => (desired.enabled === false ? generatedUnitError(unit, state) : undefined),
    apply: (host, state, prior) =>
      applyService(host, { unit, plan: buildPlan(state, prior), state, digests, mustStayUp: desired.running === true }),
  };
}

function checkOptions(unit: string, desired: ServiceOptions): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9:_.@\\-]*$/.test(unit))
    throw badInput(`${unit} is not a valid systemd unit name`, { fix: 'use a name such as containerd.service' });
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
  const { masked, enabled, running, pending } = plan;
  const changes: Change[] = [];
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
