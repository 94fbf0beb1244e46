import type { Context, HostHandle, Step } from '../play/role.ts';
import type { AnyResource, Outcome, Outcomes, PriorChanges } from '../resources/contract.ts';

/**
 * The same step for hosts that only say what they are told, and so never show what was done: each change that did not fail counts
 * as made. All else is as ever: the engine asks, refuses, compares and applies.
 */
export function believing(step: Step): Step {
  return {
    ...step,
    prepare(host, inventory) {
      const prepared = step.prepare(host, inventory);
      return { ...prepared, run: (context) => prepared.run(withBelief(context)) };
    },
  };
}

function withBelief(context: Context): Context {
  const pairs: Pair[] = [];
  const reach = <To extends HostHandle>(to: To): To => ({ ...to, ensure: believingEnsure(to, pairs) });
  return { ...reach(context), on: async (name) => reach(await context.on(name)) };
}

function believingEnsure(to: HostHandle, pairs: Pair[]): HostHandle['ensure'] {
  function ensure<const Rs extends readonly AnyResource[]>(...wished: Rs): Promise<Outcomes<Rs>>;
  function ensure(...wished: readonly AnyResource[]): Promise<readonly Outcome<unknown>[]> {
    return to.ensure(...wished.map((each) => believed(each, pairs)));
  }
  return ensure;
}

/** A resource of the role, and the one that the engine was given for it. */
type Pair = readonly [wished: AnyResource, given: AnyResource];

function believed(resource: AnyResource, pairs: Pair[]): AnyResource {
  let isMade = false;
  // A service asks after the very file that the role has named.
  const as = (seen: PriorChanges): PriorChanges => ({
    changed: (other) => pairs.some(([wished, given]) => wished === other && seen.changed(given)),
  });
  const given: AnyResource = {
    ...resource,
    diff: (state, seen) => (isMade ? [] : resource.diff(state, as(seen))),
    async apply(host, state, seen) {
      const out = await resource.apply(host, state, as(seen));
      isMade = true;
      return out;
    },
  };
  pairs.push([resource, given]);
  return given;
}
