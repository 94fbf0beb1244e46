// Reads a Node and its pods.

import { z } from 'zod';
import type { Probe } from '../../lib/index.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { cordonAnnotation, nodePath } from '../api/nodes.ts';
import { compressedIfLarge } from '../api/pod-pages.ts';
import { readsProbe } from '../api/request.ts';
import type { Cordon } from './cordon.ts';
import { isDrainable, type PodSummary, parsePods } from './pods.ts';

export interface NodeState extends Cordon {
  readonly name: string;
  /** Whether it has stopped being Ready. */
  readonly isDown: boolean;
  readonly volumesInUse: readonly string[];
}

const nodeSchema = z.object({
  metadata: z.object({ name: z.string(), annotations: z.record(z.string(), z.string()).default({}) }),
  spec: z.object({ unschedulable: z.boolean().default(false) }),
  status: z.object({
    conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
    volumesInUse: z.array(z.string()).default([]),
  }),
});

export function parseNode(object: unknown): NodeState {
  const { metadata, spec, status } = nodeSchema.parse(object);
  const isDown = status.conditions.some((condition) => condition.type === 'Ready' && condition.status !== 'True');
  return {
    name: metadata.name,
    ...spec,
    lease: metadata.annotations[cordonAnnotation],
    isDown,
    volumesInUse: status.volumesInUse,
  };
}

export interface NodeWithPods extends Cordon {
  /** The pods that a drain evicts. */
  readonly pods: readonly PodSummary[];
  /** The pods of DaemonSets, and static pods. */
  readonly staying: readonly PodSummary[];
  /** The attached volumes that its kubelet has not unmounted. */
  readonly volumesInUse?: readonly string[];
}

/** Undefined if the Node does not exist. */
export type DrainState = NodeWithPods | undefined;

const podsPath = (node: string): string => `/api/v1/pods?fieldSelector=spec.nodeName=${node}`;

/** A Node can have thousands of finished pods. */
export const drainStateProbe = (node: string, api: ApiServer): Probe<DrainState> =>
  compressedIfLarge(
    readsProbe('drain-state', api, [nodePath(node), podsPath(node)], ([object, list]) => {
      if (object === undefined) return undefined;
      const pods = parsePods(list);
      return { ...parseNode(object), pods: pods.filter(isDrainable), staying: pods.filter((pod) => !isDrainable(pod)) };
    }),
  );
