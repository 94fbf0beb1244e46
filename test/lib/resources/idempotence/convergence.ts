import { KonvergeError } from '../../../../lib/core/errors.ts';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { converge, type RunEnvironment } from '../../../support/resource-harness.ts';

/** What a host is made into, and what is wished for there. */
type Made = readonly [wish: AnyResource, surroundings: RunEnvironment];

/**
 * Runs a resource two times on each of these states of a host, ten at least. The second run must find nothing to do, or refuse with
 * a mend as the first one did. @returns with the name of each state `settled`, or what the refusal says @throws when it is neither
 */
export async function settles<Case extends readonly [name: string, ...unknown[]]>(
  states: readonly Case[],
  make: (state: Case) => Promise<Made>,
): Promise<readonly (readonly [name: string, said: string])[]> {
  tenAtLeast(states);
  const said: (readonly [string, string])[] = [];
  for (const state of states) said.push([state[0], await twice(...(await make(state)))]);
  return said;
}

/** With fewer states the odd ones are missing. @throws when there are fewer */
export function tenAtLeast<T>(states: readonly T[]): readonly T[] {
  if (states.length < 10) throw new Error(`${states.length} states of a host are tried, and ten are the least`);
  return states;
}

async function twice(wish: AnyResource, surroundings: RunEnvironment): Promise<string> {
  const first = await once(wish, surroundings);
  const second = await once(wish, surroundings);
  if (second === 'nothing') return 'settled';
  if (second !== 'changed' && second === first) return second;
  throw new Error(`${wish.kind} ${wish.id}: first run: ${first}; second run: ${second}`);
}

async function once(wish: AnyResource, surroundings: RunEnvironment): Promise<string> {
  try {
    return (await converge('dash', wish, surroundings)).length === 0 ? 'nothing' : 'changed';
  } catch (error) {
    if (error instanceof KonvergeError && error.details.fix !== undefined) return error.message;
    throw error;
  }
}
