import { z } from 'zod';
import type { Context, Writer } from '../../lib/index.ts';
import type { ClusterReader } from './replicas.ts';

export const workloadSeconds = z
  .int()
  .min(0)
  .max(86_400)
  .default(900)
  .describe('how long to wait for evicted replicas, before and after each drain, until the run stops; 0: no wait');

export const useMaxUnavailable = z
  .boolean()
  .optional()
  .describe(
    'drain the nodes of a batch that share a Deployment side by side, as far as its maxUnavailable allows; unset: they take turns',
  );

/** The vars of the roles that drain nodes in batches. */
export const rollingDrainShape = {
  workloadSeconds,
  useMaxUnavailable,
  batchNodes: z
    .array(z.string())
    .optional()
    .describe('Nodes that may be drained together with this one, even if they share a workload'),
  gate: z.boolean().optional().describe('mark the drained Node for drainGateStep'),
};

export interface DrainOptions extends z.output<z.ZodObject<typeof rollingDrainShape>> {
  /** The reason recorded in the cordon annotation, such as `upgrade to 1.32.13`. */
  readonly why: string;
  /** How long to wait for refused evictions, terminating pods and pods that can end. */
  readonly seconds: number;
  /** Also delete pods that have no controller. Otherwise they block the drain. */
  readonly deleteUnmanagedPods: boolean;
  /** This run will not uncordon the Node. */
  readonly staysCordoned?: boolean;
  readonly note?: Context['note'];
  readonly failedHosts?: ReadonlySet<string> | undefined;
}

/** A drain in progress. */
export interface Drain extends DrainOptions, ClusterReader {
  readonly node: string;
  /** The control-plane node that sends the requests. */
  readonly host: Writer;
  /** Shows what the drain is waiting for. */
  readonly report: (text: string) => Promise<void>;
}
