// In a large cluster, a list that every host reads for itself makes the work grow with the square of the nodes.

import type { Context, HostHandle, Probe } from '../../lib/index.ts';
import { runState } from '../../lib/internal.ts';

export const isLargeCluster = (nodeCount: number): boolean => nodeCount > 30;

/** A control-plane node whose reads may be shared by all hosts. */
export interface SharedHandle extends HostHandle {
  /** The run has so many hosts that one list of the whole cluster is cheaper than a read for each. */
  readonly isLargeRun?: boolean;
}

interface Sharing {
  /** The reads of different purposes are separate, such as the checks before each stage of an upgrade. */
  readonly purpose: string;
  /** The hosts that the run leaves out. */
  readonly skippedHosts?: readonly string[] | undefined;
}

/** The outputs by purpose and script. */
const getOutputs = runState(() => new Map<string, Map<string, Buffer>>());

/**
 * Returns a handle that runs each distinct read once. The engine shares reads too, but only while a role neither changes
 * anything nor fails. Use this for a state that the role itself does not change.
 */
export function shareReads(context: Context, via: HostHandle, { purpose, skippedHosts = [] }: Sharing): SharedHandle {
  // The prefetch runs a role with `check`, before earlier plays have changed anything. The real pass must not get its reads.
  const key = `${context.check} ${via.host.name} ${purpose}`;
  const outputs = getOutputs().getOrInsertComputed(key, () => new Map<string, Buffer>());
  async function read<State>(probe: Probe<State>): Promise<State> {
    const known = outputs.get(probe.script.text);
    if (known !== undefined) return probe.parse(known);
    function parse(out: Buffer): State {
      const state = probe.parse(out);
      outputs.getOrInsertComputed(probe.script.text, () => out);
      return state;
    }
    return via.read({ ...probe, parse });
  }
  const isLargeRun = isLargeCluster(context.inventory.length - skippedHosts.length);
  return { host: via.host, facts: via.facts, ensure: via.ensure, read, isLargeRun };
}
