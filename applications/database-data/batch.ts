// Lets the resources of one server share a round trip. To confirm a state on the host would cost as much as a write, so
// each resource says what its plan depends on, and a batch ends before one that an earlier write may affect.

import { type AnyResource, type Change, type Resource, sh, withBatchedWrite } from '../../lib/index.ts';

export interface BatchablePlan {
  readonly changes: readonly Change[];
  /** `step` is the title of the resource that meets each. */
  readonly unmet?: readonly { readonly step: string }[];
  /** The parts of the server from which the plan follows, apart from `unmet`. Without it, the resource joins no batch. */
  readonly reads?: readonly string[] | undefined;
  /** The paths of the changes that the steps of `unmet` make too. */
  readonly madeBySteps?: readonly string[];
}

interface Footprint {
  readonly server: string;
  /** The parts of the server that the resource changes, under the names that `reads` has for them. */
  readonly writes: readonly string[];
}

const writesOf = new WeakMap<AnyResource, readonly string[]>();

/** A state without `changes` is that of a server which gives no answer. */
export function allowBatching<Plan extends BatchablePlan, Unknown extends object>(
  resource: Resource<Plan | Unknown>,
  { server, writes }: Footprint,
): Resource<Plan | Unknown> {
  const isPlan = (state: Plan | Unknown): state is Plan => 'changes' in state;
  writesOf.set(resource, writes);

  return withBatchedWrite(resource, {
    family: server,
    describe(state: Plan | Unknown, _prior, earlier) {
      const isAsProbed = sh`:`;
      // Unlike undefined, this lets the engine renew a state from before the server or the database was there.
      if (!isPlan(state) || (state.reads === undefined && state.changes.length > 0))
        return { isAsProbed, isAlone: true };

      const before = predict(state, earlier);
      return before && { isAsProbed, before };
    },
  });
}

/** Returns the plan as it is after the earlier writes, or undefined if only the server can tell. */
function predict<Plan extends BatchablePlan>(plan: Plan, earlier: readonly AnyResource[]): Plan | undefined {
  const { changes, unmet = [], reads, madeBySteps = [] } = plan;
  const written = new Set(earlier.flatMap((other) => writesOf.get(other) ?? []));
  if (reads === undefined || reads.some((part) => written.has(part))) return undefined;

  const titles = new Set(earlier.map(({ kind, id }) => `${kind} ${id}`));
  const remaining = unmet.filter(({ step }) => !titles.has(step));
  if (remaining.length === unmet.length) return plan;

  // Notes and faults come from the probe after a write, so a resource without one would keep outdated ones.
  if (changes.length === 0) return undefined;
  return { ...plan, unmet: remaining, changes: changes.filter(({ path }) => !madeBySteps.includes(path)) };
}
