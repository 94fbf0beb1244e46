import type { AnyResource, Watch } from '../resources/contract.ts';
import type { Handler } from '../resources/handlers/watch.ts';
import { resourceTitle } from './results.ts';

/** What handlers need before a change, by resource title. Each pass over a role creates new resource objects. */
export type Watches = ReadonlyMap<string, Pick<Watch, 'stamp' | 'backup'> & { readonly handlers: readonly Handler[] }>;

/** Adds the watches of these resources to the known ones. */
export function collectWatches(resources: readonly AnyResource[], known: Watches = new Map()): Watches {
  const all = new Map(known);
  for (const { kind, id, watches = [] } of resources) {
    for (const { resource, stamp, backup } of watches) {
      const title = resourceTitle(resource);
      const other = all.get(title);
      const handlers = [...(other?.handlers ?? []), { kind, id }];
      all.set(title, { stamp: stamp || other?.stamp === true, backup: backup || other?.backup === true, handlers });
    }
  }
  return all;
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
