import type { AnyResource, Resource } from '../contract.ts';

interface ExistenceTest<State> {
  exists(state: State): boolean;
}

/** Unlike a trait, this does not pass to a copy of the resource, which may have another state or other subjects. */
const tests = new WeakMap<AnyResource, ExistenceTest<unknown>>();

/** Declares that the resource's own state gives the answer of `existenceProbe` for its subject, which saves a round trip. */
export function withExistence<State>(resource: Resource<State>, exists: (state: State) => boolean): Resource<State> {
  tests.set(resource, { exists });
  return resource;
}

/** Returns whether the resource's subject exists, or undefined if the state does not tell. */
export const subjectExists = (resource: AnyResource, state: unknown): boolean | undefined =>
  tests.get(resource)?.exists(state);
