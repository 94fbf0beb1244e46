import { missingFix } from '../compat/faults.ts';
import { readFix } from '../compat/mend.ts';
import type { LoadedHost } from './load-host.ts';
import type { InventoryLocations } from './locations.ts';
import type { LocatedNote, LocatedProblem } from './problems.ts';
import { type Origin, originAt, treeAt } from './tree.ts';
import type { InventoryDefinition, Problem } from './types.ts';

/** What the vars source's own check says, with the places of the vars it speaks of. */
export function crossCheck<V>(
  { vars }: InventoryDefinition<string, V>,
  loaded: readonly LoadedHost<V>[],
  places: InventoryLocations,
): { readonly problems: readonly LocatedProblem[]; readonly notes: readonly LocatedNote[] } {
  const problems: LocatedProblem[] = [];
  const notes: LocatedNote[] = [];
  for (const each of vars.check(loaded.map(({ host }) => host))) {
    const { path, message, host } = each;
    const fix = readFix(each);
    const located = { origin: placeOf(each, loaded, places), path, message, ...(host === undefined ? {} : { host }) };
    if (each.severity === undefined) problems.push({ ...located, fix: fix ?? missingFix() });
    else notes.push(fix === undefined ? located : { ...located, fix });
  }
  return { problems, notes };
}

/** Where a check's var was written: for that host, else for the first host that has it. */
function placeOf<V>({ path, host }: Problem, loaded: readonly LoadedHost<V>[], places: InventoryLocations): Origin {
  if (path.length === 0) return host === undefined ? places.file : places.of(host);
  const own = loaded.find((each) => each.host.name === host);
  const holder = own ?? loaded.find(({ tree }) => treeAt(tree, path) !== undefined) ?? loaded[0];
  return holder === undefined ? places.file : originAt(holder.tree, path);
}
