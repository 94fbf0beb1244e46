import { createEnsure } from '../engine/context.ts';
import type { Context, HostHandle, Step } from '../play/role.ts';
import type { AnyResource, PriorChanges } from '../resources/contract.ts';

/**
 * Wraps a step for fake hosts, whose probe output does not reflect changes: a resource counts as up to date once its
 * apply has succeeded. The engine still probes, refuses, compares and applies as usual.
 */
export function assumeApplied(step: Step): Step {
  return {
    ...step,
    prepare(host, inventory) {
      const prepared = step.prepare(host, inventory);
      return { ...prepared, run: (context) => prepared.run(wrapContext(context)) };
    },
  };
}

/** A resource of the role, and the wrapper that the engine receives in its place. */
type Pair = readonly [original: AnyResource, wrapper: AnyResource];

function wrapContext(context: Context): Context {
  const pairs: Pair[] = [];
  const wrapHandle = <Handle extends HostHandle>(handle: Handle): Handle => ({
    ...handle,
    ensure: createEnsure((resources) => handle.ensure(...resources.map((resource) => wrapResource(resource, pairs)))),
  });
  return { ...wrapHandle(context), on: async (name) => wrapHandle(await context.on(name)) };
}

function wrapResource(resource: AnyResource, pairs: Pair[]): AnyResource {
  let isApplied = false;
  // A service refers to its files by the role's original objects, not by their wrappers.
  const translate = (prior: PriorChanges): PriorChanges => ({
    changed: (other) => pairs.some(([original, wrapped]) => original === other && prior.changed(wrapped)),
  });
  const wrapper: AnyResource = {
    ...resource,
    diff: (state, prior) => (isApplied ? [] : resource.diff(state, translate(prior))),
    async apply(host, state, prior) {
      const result = await resource.apply(host, state, translate(prior));
      isApplied = true;
      return result;
    },
  };
  pairs.push([resource, wrapper]);
  return wrapper;
}
