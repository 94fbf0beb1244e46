import { createEnsure } from '../engine/context.ts';
import { isSameSubject, listWatched } from '../engine/watches.ts';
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
export function assumeApplied(step: Step, observer?: ResourceObserver, outer?: RoleResources): Step {
  return {
    ...step,
    prepare(host, inventory) {
      const prepared = step.prepare(host, inventory);
      return {
        ...prepared,
        run: (context) => prepared.run(wrapContext(context, outer ?? { pairs: [], applied: [] }, observer)),
      };
    },
  };
}

/** A resource of the role, and the wrapper that the engine receives in its place. */
type Pair = readonly [original: AnyResource, wrapper: AnyResource];

interface RoleResources {
  readonly pairs: Pair[];
  /** The original resources in the order of their applies. */
  readonly applied: { readonly host: string; readonly resource: AnyResource }[];
}

function wrapContext(context: Context, known: RoleResources, observer: ResourceObserver | undefined): Context {
  const wrapHandle = <Handle extends HostHandle>(handle: Handle): Handle => ({
    ...handle,
    ensure: createEnsure((resources) =>
      handle.ensure(...resources.map((resource) => wrapResource(resource, handle.host.name, known, observer))),
    ),
  });
  const { use } = context;
  return {
    ...wrapHandle(context),
    on: async (name) => wrapHandle(await context.on(name)),
    ...(use && { use: (step) => use(assumeApplied(step, observer, known)) }),
  };
}

/** Lists what a handler watches and has changed since it last ran, as in a rollback. A real host records that itself. */
function listChangedAgain(
  handler: AnyResource,
  state: unknown,
  applied: readonly AnyResource[],
): readonly AnyResource[] {
  if (!applied.includes(handler)) return [];
  const since = applied.slice(applied.lastIndexOf(handler) + 1);
  return listWatched(handler, state).filter((watched) => since.some((other) => isSameSubject(other, watched)));
}

function wrapResource(
  resource: AnyResource,
  hostName: string,
  known: RoleResources,
  observer: ResourceObserver | undefined,
): AnyResource {
  const { pairs } = known;
  const applied = observer?.onEnsure(resource) ?? resource;
  let isApplied = false;
  // A service refers to its files by the role's original objects, not by their wrappers.
  const translate = (prior: PriorChanges, state: unknown): PriorChanges => {
    const earlier = known.applied.flatMap((entry) => (entry.host === hostName ? [entry.resource] : []));
    const again = listChangedAgain(resource, state, earlier);
    if (again.length > 0) return { ...prior, changed: (other) => again.includes(other) };
    return {
      ...prior,
      changed: (other) => pairs.some(([original, wrapped]) => original === other && prior.changed(wrapped)),
    };
  };
  const wrapper: AnyResource = {
    ...resource,
    // Fake hosts have no package manager that could simulate a transaction.
    ...(resource.kind.startsWith('pkg') && { explain: () => Promise.resolve([]) }),
    diff: (state, prior) => (isApplied ? [] : resource.diff(state, translate(prior, state))),
    async apply(host, state, prior) {
      observer?.onApply(host.host, resource);
      const result = await applied.apply(host, state, translate(prior, state));
      isApplied = true;
      known.applied.push({ host: hostName, resource });
      return result;
    },
  };
  pairs.push([resource, wrapper]);
  return wrapper;
}
