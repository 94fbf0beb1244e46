// Finds out whether the Nodes and pods that were failing when a run began are worth waiting for.

import type { Context } from '../../lib/index.ts';
import { hasRunChanged, pollUntil, runState } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { ifReachable } from '../query-hosts.ts';
import { graceSeconds } from './host-wait.ts';
import { diagnoseNodes, type NodeCause, type NodeObservation, nodeObservationProbe } from './node-causes.ts';

interface EarlierFaults {
  /** The Nodes that were not Ready. */
  readonly nodes: readonly string[];
  /** The pods that konverge manages and that were not Ready. */
  readonly pods: readonly string[];
}

const getState = runState((): { faults?: EarlierFaults; stalled?: StalledFaults } => ({}));

export function recordEarlierFaults(faults: EarlierFaults): void {
  if (faults.nodes.length + faults.pods.length > 0) getState().faults = faults;
}

export const hadEarlierFaults = (): boolean => getState().faults !== undefined;

export interface StalledFaults {
  /** The Nodes that will not become Ready by themselves. */
  readonly nodes: readonly NodeCause[];
  /** Whether the run has changed nothing, and no pod that a Node needs has started recently. */
  readonly isIdle: boolean;
}

export const noStalledFaults: StalledFaults = { nodes: [], isIdle: false };

/** The kubelet's longest back-off. A pod may take that long to follow the one that it depends on. */
const backOffSeconds = 300;

function selectStalled(earlier: EarlierFaults, observation: NodeObservation): StalledFaults {
  const isIdle = !hasRunChanged() && observation.pods.every(({ ageSeconds }) => ageSeconds > backOffSeconds);
  const causes = diagnoseNodes(observation).filter(({ host }) => earlier.nodes.includes(host));
  return { nodes: causes.filter(({ isLasting }) => isLasting || isIdle), isIdle };
}

/** The first call watches the faults for `graceSeconds`. On a cluster that was healthy, it reads nothing. */
export async function findStalledFaults(context: Context, api: ApiServer): Promise<StalledFaults> {
  const state = getState();
  const { faults } = state;
  if (faults === undefined || context.check) return noStalledFaults;
  const read = async (): Promise<StalledFaults> => {
    const observation = await ifReachable(() => context.read(nodeObservationProbe(api)));
    return observation === undefined ? noStalledFaults : selectStalled(faults, observation);
  };
  state.stalled = await pollUntil(read, {
    host: context.host.name,
    isDone: ({ nodes, isIdle }) => nodes.length === 0 && !isIdle,
    seconds: state.stalled === undefined ? graceSeconds : 0,
    every: 5,
  });
  return state.stalled;
}

/** Lists the Nodes that `findStalledFaults` last found. */
export const listStalledNodes = (): readonly string[] => (getState().stalled?.nodes ?? []).map(({ host }) => host);

/** What a kubelet needs to reconnect and report. */
export const idleSeconds = 60;

/** Shortens the time limit of a wait on an idle cluster. */
export const limitWait = ({ isIdle }: StalledFaults, seconds: number): number =>
  isIdle ? Math.min(seconds, idleSeconds) : seconds;
