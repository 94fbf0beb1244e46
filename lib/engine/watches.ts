import type { AnyResource, Watch } from '../resources/contract.ts';
import { type Handler, hasFreeId } from '../resources/handlers/watch.ts';
import { resourceTitle } from './results.ts';

/** What handlers need before the change of one resource. */
export interface CollectedWatch extends Pick<Watch, 'stamp' | 'backup'> {
  readonly handlers: readonly Watcher[];
}

interface Watcher extends Handler, Pick<Watch, 'isPerRole'> {
  /** The `identify` of the resource that it watches, if that needs a stamp. */
  readonly watched: string | undefined;
}

/** Tells within one run whether two roles mean the same resource. It is never stored. */
export const identify = (resource: AnyResource): string =>
  hasFreeId(resource) ? `${resourceTitle(resource)}\n${resource.probe.script.text}` : resourceTitle(resource);

/** By resource title, because each pass over a role creates new resource objects. */
export type Watches = ReadonlyMap<string, CollectedWatch>;

/** Adds the watches of these resources to the known ones. */
export function collectWatches(resources: readonly AnyResource[], known: Watches = new Map()): Watches {
  const all = new Map(known);
  for (const { kind, id, watches = [] } of resources) {
    for (const { resource, stamp, backup, isPerRole = false } of watches) {
      const title = resourceTitle(resource);
      const watched = stamp ? identify(resource) : undefined;
      all.set(title, mergeWatches(all.get(title), { stamp, backup, handlers: [{ kind, id, isPerRole, watched }] }));
    }
  }
  return all;
}

export const mergeWatches = (earlier: CollectedWatch | undefined, later: CollectedWatch): CollectedWatch => ({
  stamp: later.stamp || earlier?.stamp === true,
  backup: later.backup || earlier?.backup === true,
  handlers: [...(earlier?.handlers ?? []), ...later.handlers],
});

/** Lists the handlers, of any of these roles, that need a stamp of this very resource. */
export function findHandlers(roles: readonly Watches[], resource: AnyResource): readonly Handler[] {
  const identity = identify(resource);
  return roles
    .flatMap((watches) => watches.get(resourceTitle(resource))?.handlers ?? [])
    .filter(({ watched }) => watched === identity)
    .map(({ kind, id }) => ({ kind, id }));
}

/** Lists the resources that a handler reacts to. A service has no watch for a file, but asks whether it has changed. */
export function listWatched(resource: AnyResource, state: unknown): readonly AnyResource[] {
  const watched = new Set(resource.watches?.map((watch) => watch.resource));
  const changed = (other: AnyResource): boolean => {
    if (!isSameSubject(other, resource)) watched.add(other);
    return false;
  };
  resource.diff(state, { changed, check: true });
  return [...watched];
}

/** Whether two resources manage the same thing, possibly in different ways. */
export const isSameSubject = (a: AnyResource, b: AnyResource): boolean =>
  resourceTitle(a) === resourceTitle(b) ||
  (a.evidence?.paths.some((path) => b.evidence?.paths.includes(path)) ?? false);
