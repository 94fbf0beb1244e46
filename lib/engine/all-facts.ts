import { isOfTheHost } from '../errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { HostFacts } from '../play/role.ts';
import { ownTurn } from '../turns.ts';
import type { Fleet } from './fleet.ts';

const gathered = new WeakMap<Fleet, Promise<readonly HostFacts[]>>();

/** See `Context.factsOfAll`. One list a run: were each of 500 hosts to reach all others, that would be 250,000 times. */
export async function factsOfAll(fleet: Fleet, inventory: readonly HostView[]): Promise<readonly HostFacts[]> {
  const all = gathered.get(fleet) ?? Promise.all(inventory.map((host) => factsOf(fleet, host)));
  gathered.set(fleet, all);
  // All who wait for the last host would go on at once.
  await all.then(ownTurn);
  return all;
}

async function factsOf(fleet: Fleet, { name, address }: HostView): Promise<HostFacts> {
  try {
    return { name, address, facts: (await fleet.open(name)).facts };
  } catch (error) {
    if (isOfTheHost(error)) return { name, address, facts: undefined };
    throw error;
  }
}
