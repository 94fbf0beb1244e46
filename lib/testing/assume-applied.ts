import { createEnsure } from '../engine/context.ts';
import type { Context, HostHandle, Step } from '../play/role.ts';
import type { AnyResource, PriorChanges } from '../resources/contract.ts';

/** Lets described hosts follow what a role does. */
export interface ResourceObserver {
  /** Returns the resource to apply, which may be a stand-in. */
  onEnsure(resource: AnyResource): AnyResource;
  /** Called before the apply, because the next resources are probed along with its last script. */
  onApply(host: string, resource: AnyResource): void;
}

/**
 * Wraps a step for fake hosts, whose probe output does not reflect changes: a resource counts as up to date once its
 * apply has succeeded. The engine still probes, refuses, compares and applies as usual.
 * @param outer - the resources of the role that uses this one
 */
export function assumeApplied(step: Step, observer?: ResourceObserver, outer?: Pair[]): Step {
  return {
    ...step,
    prepare(host, inventory) {
      const prepared = step.prepare(host, inventory);
      return { ...prepared, run: (context) => prepared.run(wrapContext(context, outer ?? [], observer)) };
    },
  };
}

/** A resource of the role, and the wrapper that the engine receives in its place. */
type Pair = readonly [original: AnyResource, wrapper: AnyResource];

function wrapContext(context: Context, pairs: Pair[], observer: ResourceObserver | undefined): Context {
  const wrapHandle = <Handle extends HostHandle>(handle: Handle): Handle => ({
    ...handle,
    ensure: createEnsure((resources) =>
      handle.ensure(...resources.map((resource) => wrapResource(resource, pairs, observer))),
    ),
  });
  const { use } = context;
  return {
    ...wrapHandle(context),
    on: async (name) => wrapHandle(await context.on(name)),
    ...(use && { use: (step) => use(assumeApplied(step, observer, pairs)) }),
  };
}

function wrapResource(resource: AnyResource, pairs: Pair[], observer: ResourceObserver | undefined): AnyResource {
  const applied = observer?.onEnsure(resource) ?? resource;
  let isApplied = false;
  // A service refers to its files by the role's original objects, not by their wrappers.
  const translate = (prior: PriorChanges): PriorChanges => ({
    ...prior,
    changed: (other) => pairs.some(([original, wrapped]) => original === other && prior.changed(wrapped)),
  });
  const wrapper: AnyResource = {
    ...resource,
    // Fake hosts have no package manager that could simulate a transaction.
    ...(resource.kind.startsWith('pkg') && { explain: () => Promise.resolve([]) }),
    diff: (state, prior) => (isApplied ? [] : resource.diff(state, translate(prior))),
    async apply(host, state, prior) {
      observer?.onApply(host.host, resource);
      const result = await applied.apply(host, state, translate(prior));
      isApplied = true;
      return result;
    },
  };
  pairs.push([resource, wrapper]);
  return wrapper;
}
