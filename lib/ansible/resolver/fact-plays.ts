// Finds how the plays of a host gather its facts. Some facts, such as `ansible_env`, depend on the user.

import { isDeepStrictEqual } from 'node:util';
import { omitUndefined, revealAll } from '../../core/objects.ts';
import { type MapTree, someLeaf, toPlainValue } from '../../inventory/tree.ts';
import type { AnsibleRepository, PlayKeywords } from '../../inventory/types.ts';
import { createEvaluator } from '../evaluate-vars.ts';
import { listVars } from '../jinja-vars.ts';
import { openPlays } from '../play-vars.ts';
import { type Play, readPlays } from '../playbook.ts';
import type { AnsibleInventory } from '../read-inventory.ts';
import { asAnsibleValue } from '../yaml-scalars.ts';

export interface FactsPlay {
  readonly keywords: PlayKeywords;
  /** Whether every play of the host gathers its facts as the same user, and in the login's environment. */
  readonly isUserKnown: boolean;
}

export function openFactsPlays(
  inventory: AnsibleInventory,
  { playbooks = [] }: AnsibleRepository,
  overrides: MapTree | undefined,
): (host: string) => FactsPlay {
  // The problems of these files have been reported.
  const scratch = { ...inventory.sources.inventory, problems: [], notes: [] };
  const files = { ...inventory.files, inventory: scratch };
  const sources = { ...inventory.sources, inventory: scratch };
  const plays = playbooks.flatMap((playbook) => readPlays(playbook, files));
  const layers = openPlays(plays, { ...sources, playLayers: undefined }, files);
  const evaluate = createEvaluator(sources, overrides);
  return (host) => {
    /** Returns null if konverge cannot evaluate the keyword. */
    const read = (play: Play | undefined, name: string): unknown => {
      const tree = play?.keywords.get(name);
      const value = tree && evaluate(asAnsibleValue(tree, [], { schema: undefined, notes: [] }), host);
      if (value === undefined) return undefined;
      return someLeaf(value, ({ problem }) => problem !== undefined) ? null : revealAll(toPlainValue(value));
    };
    const all = plays.filter((_, i) => layers[i]?.(host) !== undefined);
    const gathering = all.filter((play) => read(play, 'gather_facts') !== false);
    const own = gathering.length > 0 ? gathering : all;
    const last = own.at(-1);
    const isShared = (name: string): boolean =>
      read(last, name) !== null && own.every((play) => isDeepStrictEqual(read(play, name), read(last, name)));
    // The facts of several plays add up.
    const names = ['become', 'become_user', 'fact_path', 'gather_timeout', ...['gather_subset'].filter(isShared)];
    const hasBecomeVar = listVars(host, sources, true, overrides).has('ansible_become');
    return {
      keywords: omitUndefined(Object.fromEntries(names.map((name) => [name, read(last, name) ?? undefined]))),
      isUserKnown:
        (hasBecomeVar || (last !== undefined && isShared('become'))) &&
        ['become_user', 'remote_user'].every(isShared) &&
        own.every(({ keywords }) => !keywords.has('environment')),
    };
  };
}
