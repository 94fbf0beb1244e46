import type { AnyResource, Resource, Subject } from '../contract.ts';

export interface Existence {
  readonly state: 'present' | 'absent';
  /** Set if a missing user has the group of its name already. */
  readonly hasGroup?: true;
}

interface ExistenceTest<State> {
  exists(state: State, subject: Subject): boolean | Existence;
}

/** Unlike a trait, this does not pass to a copy of the resource, which may have another state or other subjects. */
const tests = new WeakMap<AnyResource, ExistenceTest<unknown>>();

/** Declares that the resource's own state gives the answer of `existenceProbe` for its subjects, which saves a round trip. */
export function withExistence<State>(
  resource: Resource<State>,
  exists: (state: State, subject: Subject) => boolean | Existence,
): Resource<State> {
  tests.set(resource, { exists });
  return resource;
}

/** Returns a function that tells whether a subject of the resource exists, or undefined if the state does not tell. */
export function existenceIn(resource: AnyResource, state: unknown): ((subject: Subject) => Existence) | undefined {
  const test = tests.get(resource);
  if (test === undefined) return undefined;
  return (subject) => {
    const answer = test.exists(state, subject);
    return typeof answer === 'boolean' ? { state: answer ? 'present' : 'absent' } : answer;
  };
}
