// Decides whether a running unit has loaded the current version of each resource that it depends on.

import { createHash } from 'node:crypto';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { AnyResource, Ensurable, PriorChanges } from '../contract.ts';
import { listResources } from '../ensurable.ts';
import {
  changedFiles,
  fallbackStampDir,
  listStamps,
  resourceKey,
  shortHash,
  stampPathOfKey,
} from '../handlers/watch.ts';
import type { LoadedVersion, ServiceState, StartRecord } from './service-probe.ts';

type Action = 'restart' | 'reload';

/** A resource that the running process depends on. */
interface Dependency {
  readonly resource: AnyResource;
  readonly digest: string;
  /** The time of any of them shows that konverge has set out to change the resource. */
  readonly stamps: readonly DatedPaths[];
  /** Their times show that anyone has changed the resource. Undefined if only the stamp shows a change. */
  readonly files: DatedPaths | undefined;
}

/** Files whose latest modification time has an entry in the start record. */
interface DatedPaths {
  readonly key: string;
  readonly paths: readonly string[];
  /** Set if it has no entry while none of the files exists. */
  readonly isOptional?: boolean;
}

/** All dependencies of one action. */
export interface Dependencies {
  readonly action: Action;
  readonly items: readonly Dependency[];
  /** The combined digest of their desired content, which was all that start records held before 0.4.0. */
  readonly digest: string;
  readonly paths: readonly string[];
}

export function collectDependencies(
  action: Action,
  resources: readonly Ensurable[] = [],
  serviceId = '',
): Dependencies {
  const items = listResources(resources).map((resource): Dependency => {
    const paths = changedFiles(resource);
    const files = paths.length === 0 ? undefined : { key: shortHash(action, resourceKey(resource)), paths };
    const stamps = listStamps(resource, { kind: 'service', id: serviceId }).map(({ key, isOptional }) => ({
      isOptional,
      key: files === undefined ? shortHash(action, key) : shortHash(files.key, 'stamp'),
      paths: [stampPathOfKey(key), ...(files === undefined ? [] : [`${fallbackStampDir}/${key}`])],
    }));
    return { resource, digest: resource.evidence?.digest ?? '', stamps, files };
  });
  const hash = createHash('sha256');
  for (const { digest } of items) hash.update(`${digest}\n`);
  return { action, items, digest: hash.digest('hex'), paths: items.flatMap(listSources).flatMap(({ paths }) => paths) };
}

const listSources = ({ stamps, files }: Dependency): readonly DatedPaths[] =>
  files === undefined ? stamps : [files, ...stamps];

/** Stands in the start record for a version that the daemon has rejected, so that the next run reloads it again. */
const rejectedDigest = 'rejected';

/** A restart or reload that a running unit needs. */
export interface PendingAction {
  readonly action: Action;
  /** The ids of the resources that changed since the unit loaded them. */
  readonly outdated: readonly string[];
}

/** What is known about one unit while a `service` resource is compared. */
export interface UnitView {
  readonly state: ServiceState;
  readonly prior: PriorChanges;
  /** Whether the `service` resource has just been applied, and has thereby handled this run's changes. */
  readonly isApplied: boolean;
  /** An earlier action whose check has not passed. */
  readonly unverified?: Action | undefined;
}

/** Returns the pending action of an active unit. A restart comes first, because it includes a reload. */
export function findPendingAction(all: readonly Dependencies[], view: UnitView): PendingAction | undefined {
  const pending = all.map((dependencies) => ({
    action: dependencies.action,
    outdated: dependencies.items
      .filter((item) => isOutdated(item, dependencies, view))
      .map(({ resource }) => resource.id),
  }));
  return pending.find(({ action, outdated }) => outdated.length > 0 || action === view.unverified);
}

/** Whether konverge has changed the resource, in this run or an earlier one, since the unit loaded it. */
function isOutdated(item: Dependency, dependencies: Dependencies, { state, prior, isApplied }: UnitView): boolean {
  const { stamps, files } = item;
  const loaded = currentRecord(state)?.loaded;
  // The apply has already given a note for it.
  if (!isApplied && listSources(item).some(({ key }) => loaded?.get(key)?.digest === rejectedDigest)) return true;

  const isStamped = stamps.some((stamp) => isModified(stamp, dependencies.action, state));
  const isWritten = files !== undefined && isModified(files, dependencies.action, state);
  if (prior.changed(item.resource) && !isApplied) {
    // Only the record can show that an earlier `service` of this run has loaded the change.
    const isRecorded =
      prior.check !== true && stamps.some((stamp) => modifiedAt(stamp, state) > 0 && loaded?.has(stamp.key) === true);
    return !isRecorded || isStamped || isWritten;
  }
  if (files === undefined) return isStamped;
  const isOtherContent = loaded?.has(files.key) === true && loaded.get(files.key)?.digest !== shortHash(item.digest);
  // A stamp precedes the write, which may have failed or been rolled back.
  if (isStamped && (isWritten || isOtherContent)) return true;
  if (stamps.some(({ key }) => state.record?.loaded.has(key))) return false;
  if (isWritten && isWrittenWithoutStamp(files, dependencies, state)) return true;
  return (isWritten || isOtherContent) && hasOtherContentRecorded(item, dependencies, state);
}

/** A file from the time of a release without stamps counts as its change, unless the record shows that it is loaded. */
function isWrittenWithoutStamp(files: DatedPaths, { action }: Dependencies, state: ServiceState): boolean {
  const { unstamped } = state;
  const loaded = currentRecord(state)?.loaded;
  const isKnownFromRecord = loaded?.size === 0 || (action === 'restart' && loaded?.has(files.key) === true);
  if (unstamped === undefined || isKnownFromRecord) return false;
  return modifiedAt(files, state) >= unstamped.from && modifiedAt(files, state) <= unstamped.until;
}

/** Other content in the record of a release without stamps shows an interrupted run. */
function hasOtherContentRecorded(
  item: Dependency,
  { action, digest }: Dependencies,
  { record }: ServiceState,
): boolean {
  if (record === undefined || item.files === undefined) return false;
  if (record.loaded.size === 0) return digest !== (action === 'restart' ? record.restartDigest : record.reloadDigest);
  const loaded = record.loaded.get(item.files.key);
  return loaded !== undefined && loaded.digest !== shortHash(item.digest);
}

function isModified(source: DatedPaths, action: Action, state: ServiceState): boolean {
  const record = currentRecord(state);
  const loaded = record?.loaded.get(source.key);
  if (loaded !== undefined) return loaded.changedAt !== modifiedAt(source, state);
  const loadedAt = action === 'reload' && record !== undefined ? record.writtenAt : state.started;
  return loadedAt !== undefined && modifiedAt(source, state) > loadedAt;
}

const currentRecord = ({ record, invocation }: ServiceState): StartRecord | undefined =>
  record?.invocation === invocation ? record : undefined;

const modifiedAt = ({ paths }: DatedPaths, { modified }: ServiceState): number =>
  Math.max(0, ...paths.map((path) => modified.get(path) ?? 0));

/** Returns the watched files that were modified after the unit's start and after konverge last reloaded it. */
export function findNewerFiles(all: readonly Dependencies[], state: ServiceState): readonly string[] {
  // An edit is commonly followed by a restart within the same second.
  const latestStart = (state.started ?? Number.POSITIVE_INFINITY) + (state.isStartRounded === true ? 1_000_000 : 0);
  const loadedAt = currentRecord(state)?.writtenAt ?? latestStart;
  const paths = all.flatMap(({ items }) => items.flatMap(({ files }) => files?.paths ?? []));
  return [...new Set(paths)].filter((path) => (state.modified.get(path) ?? 0) > loadedAt);
}

/**
 * Returns the versions that the unit has after it was started or reloaded. A reload keeps the entries of other roles. A
 * start drops them, and their resources are then compared with the start time.
 */
export function loadedVersions(
  all: readonly Dependencies[],
  state: ServiceState,
  isReload: boolean,
): ReadonlyMap<string, LoadedVersion> {
  const kept = (isReload ? currentRecord(state)?.loaded : undefined) ?? [];
  const own = all
    .flatMap(({ items }) => items)
    .flatMap((item) =>
      listSources(item)
        .filter((source) => source.isOptional !== true || modifiedAt(source, state) > 0)
        .map(
          (source) => [source.key, { digest: shortHash(item.digest), changedAt: modifiedAt(source, state) }] as const,
        ),
    );
  return new Map([...kept, ...own]);
}

/** Sets `$changed_at` like `modifiedAt`. */
const defineReadTime = sh`read_time() {
  changed_at=$(stat -c '%Y %y' "$@" 2>/dev/null | {
    latest=0
    while read -r seconds _ clock _; do
      fraction=\${clock#*.}
      [ "$seconds\${fraction%???}" -le "$latest" ] || latest=$seconds\${fraction%???}
    done
    echo "$latest"
  })
}`;

/** Sets `$versions` to the `loadedVersions` of a start, in a batch whose earlier writes the state does not show. */
export function readVersions(all: readonly Dependencies[]): Script {
  const entries = all
    .flatMap(({ items }) => items)
    .flatMap((item) =>
      listSources(item).map(({ key, paths, isOptional }) => {
        const add = sh`versions=\${versions:+$versions }${`${key}:${shortHash(item.digest)}:`}$changed_at`;
        return sh`read_time ${paths}; ${isOptional === true ? sh`[ "$changed_at" = 0 ] || ${add}` : add}`;
      }),
    );
  return lines(defineReadTime, sh`versions=`, ...entries);
}

/** Returns the versions to record if the daemon rejects the reload of these dependencies. */
export function rejectedVersions(
  loaded: ReadonlyMap<string, LoadedVersion>,
  { items }: Dependencies,
): ReadonlyMap<string, LoadedVersion> {
  const keys = new Set(items.flatMap(listSources).map(({ key }) => key));
  return new Map(
    [...loaded].map(([key, version]) => [key, keys.has(key) ? { ...version, digest: rejectedDigest } : version]),
  );
}
