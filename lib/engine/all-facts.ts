import { isHostError } from '../core/errors.ts';
import { yieldToEventLoop } from '../core/event-loop.ts';
import type { HostView } from '../inventory/types.ts';
import type { HostFacts } from '../play/role.ts';
import type { HostPool } from './host-pool.ts';

const gathered = new WeakMap<HostPool, Promise<readonly HostFacts[]>>();

/** See `Context.factsOfAll`. One list a run: were each of 500 hosts to reach all others, that would be 250,000 times. */
export async function factsOfAll(fleet: HostPool, inventory: readonly HostView[]): Promise<readonly HostFacts[]> {
  const all = gathered.get(fleet) ?? Promise.all(inventory.map((host) => factsOf(fleet, host)));
  gathered.set(fleet, all);
  // All who wait for the last host would go on at once.
  await all.then(yieldToEventLoop);
  return all;
}

async function factsOf(fleet: HostPool, { name, address }: HostView): Promise<HostFacts> {
  try {
    return { name, address, facts: (await fleet.open(name)).facts };
  } catch (error) {
    if (isHostError(error)) return { name, address, facts: undefined };
    throw error;
  }
}
