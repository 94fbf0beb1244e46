// A resource that another program compares and changes in one call, such as an Ansible module.

import type { HostView } from '../inventory/types.ts';
import type { AnyResource, ProgramOutcome } from '../resources/contract.ts';
import { type EnsureContext, ensureAll } from './ensure.ts';
import type { ProgramRun } from './invocation.ts';
import { collectWatches } from './watches.ts';

export interface ProgramCall {
  readonly run: ProgramRun;
  readonly context: EnsureContext;
  /** The host that the resource is ensured on. */
  readonly host: HostView;
  readonly role: string;
  /** The role's directory. */
  readonly dir: string | undefined;
  /** Whether the run applies a plan. */
  readonly hasPlan: boolean;
  /** The run's changes on the host so far. */
  readonly earlierChanges: readonly { readonly resource: AnyResource }[];
}

export interface ProgramResource<Out> extends AnyResource {
  /** Replaces the probe, `diff` and `apply`, and reports its own result. */
  convergeWithProgram(call: ProgramCall): Promise<ProgramOutcome<Out>>;
}

const isProgramResource = (resource: AnyResource): resource is ProgramResource<unknown> =>
  'convergeWithProgram' in resource;

/** A program may change anything, so the resources after it are probed only once it has run. */
export async function ensureInOrder(
  call: ProgramCall,
  resources: readonly AnyResource[],
): Promise<readonly ProgramOutcome<unknown>[]> {
  const index = resources.findIndex(isProgramResource);
  const program = resources[index];
  if (program === undefined || !isProgramResource(program)) return ensureAll(call.context, resources);
  const [before, after] = [resources.slice(0, index), resources.slice(index + 1)];
  const rest = { ...call, context: { ...call.context, watches: collectWatches(after, call.context.watches) } };
  return [
    ...(before.length === 0 ? [] : await ensureAll(rest.context, before)),
    await program.convergeWithProgram(rest),
    ...(after.length === 0 ? [] : await ensureInOrder(rest, after)),
  ];
}
