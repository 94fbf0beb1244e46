import { createHash } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import type { AnyResource, PriorChanges, RestartTrigger } from '../contract.ts';
import type { ServiceState, StartRecord } from './service-probe.ts';

/** A resource that the running process depends on. */
interface Dependency {
  readonly resource: AnyResource;
  readonly evidence: RestartTrigger;
}

/** All dependencies of one action, restart or reload. */
export interface Dependencies {
  readonly items: readonly Dependency[];
  /** The combined digest of their desired content. */
  readonly digest: string;
  readonly paths: readonly string[];
}

/** @throws BadInput for a resource without a restart trigger */
export function collectDependencies(unit: string, resources: readonly AnyResource[] = []): Dependencies {
  const items = resources.map((resource) => {
    const { evidence } = resource;
    if (evidence !== undefined) return { resource, evidence };
    throw badInput(`service ${unit} cannot depend on ${resource.kind} ${resource.id}: it has no restart trigger`, {
      fix: 'list the file, unit or archive that the service reads',
    });
  });
  const hash = createHash('sha256');
  for (const { evidence } of items) hash.update(`${evidence.digest}\n`);
  return { items, digest: hash.digest('hex'), paths: items.flatMap(({ evidence }) => evidence.paths) };
}

/** A restart or reload that a running unit needs. */
export interface PendingAction {
  readonly action: 'restart' | 'reload';
  /** The ids of the resources that changed since the unit loaded them. */
  readonly outdated: readonly string[];
}

/**
 * Returns the pending restart or reload of an active unit. `state.modified` lists the restart paths, then the reload
 * paths.
 */
export function findPendingAction(
  state: ServiceState,
  restart: Dependencies,
  reload: Dependencies,
  prior: PriorChanges,
): PendingAction | undefined {
  const { modified, record } = state;
  const restarts = findOutdated(restart, modified.slice(0, restart.paths.length), state, record?.restartDigest, prior);
  if (restarts.length > 0) return { action: 'restart', outdated: restarts };
  const reloads = findOutdated(reload, modified.slice(restart.paths.length), state, record?.reloadDigest, prior);
  return reloads.length > 0 ? { action: 'reload', outdated: reloads } : undefined;
}

type Times = ServiceState['modified'];

/** Returns the ids of the resources that the unit has an outdated version of. */
function findOutdated(
  dependencies: Dependencies,
  times: Times,
  state: ServiceState,
  recordedDigest: string | undefined,
  prior: PriorChanges,
): readonly string[] {
  const { record } = state;
  const newer = findNewer(dependencies.items, times, state, prior);
  if (record === undefined || recordedDigest === undefined) return newer;
  if (record.invocation !== state.invocation)
    return recordedDigest === dependencies.digest && isUnchangedSinceStart(times, record, state) ? [] : newer;
  // A record of this invocation overrides mtimes, so reverting a manual edit does not cause a restart.
  if (recordedDigest === dependencies.digest) return [];
  // The digest does not identify the changed resource. If none is known to be newer, report all of them.
  return newer.length > 0 ? newer : dependencies.items.map(({ resource }) => resource.id);
}

/** Returns true if no file changed since the recorded start. A crash-looping unit keeps getting new invocation ids. */
function isUnchangedSinceStart(times: Times, record: StartRecord, { started }: ServiceState): boolean {
  return times.every(
    (time) => time !== undefined && time <= record.writtenAt && started !== undefined && time <= started,
  );
}

function findNewer(
  items: readonly Dependency[],
  times: Times,
  { started }: ServiceState,
  prior: PriorChanges,
): readonly string[] {
  let offset = 0;
  return items.flatMap(({ resource, evidence }) => {
    const resourceTimes = times.slice(offset, offset + evidence.paths.length);
    offset += evidence.paths.length;
    const isNewer = resourceTimes.some((time) => time !== undefined && started !== undefined && time > started);
    return isNewer || prior.changed(resource) ? [resource.id] : [];
  });
}
