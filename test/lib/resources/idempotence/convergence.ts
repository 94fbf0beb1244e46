import { KonvergeError } from '../../../../lib/core/errors.ts';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { converge, type RunEnvironment } from '../../../support/resource-harness.ts';

/** A resource and the prepared host to apply it on. */
type Scenario = readonly [resource: AnyResource, environment: RunEnvironment];

/**
 * Applies a resource twice in each of at least ten host states. The second run must change nothing, or fail with the
 * same error as the first, which must have a fix.
 * @returns each state's name with `settled` or the error message
 * @throws if neither holds
 */
export async function settles<Case extends readonly [name: string, ...unknown[]]>(
  states: readonly Case[],
  prepare: (state: Case) => Promise<Scenario>,
): Promise<readonly (readonly [name: string, outcomes: string])[]> {
  tenAtLeast(states);
  const outcomes: (readonly [string, string])[] = [];
  for (const state of states) outcomes.push([state[0], await applyTwice(state[0], ...(await prepare(state)))]);
  return outcomes;
}

/** Requires ten states, because fewer would not cover the edge cases. */
export function tenAtLeast<T>(states: readonly T[]): readonly T[] {
  if (states.length < 10) throw new Error(`expected at least 10 host states, got ${states.length}`);
  return states;
}

async function applyTwice(state: string, resource: AnyResource, environment: RunEnvironment): Promise<string> {
  const first = await applyOnce(resource, environment);
  const second = await applyOnce(resource, environment);
  if (second === 'nothing') return 'settled';
  if (second !== 'changed' && second === first) return second;
  throw new Error(`${resource.kind} ${resource.id}, ${state}: first run: ${first}; second run: ${second}`);
}

async function applyOnce(resource: AnyResource, environment: RunEnvironment): Promise<string> {
  try {
    return (await converge('dash', resource, environment)).length === 0 ? 'nothing' : 'changed';
  } catch (error) {
    if (error instanceof KonvergeError && error.details.fix !== undefined) return error.message;
    throw error;
  }
}
