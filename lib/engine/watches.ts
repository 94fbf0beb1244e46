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
