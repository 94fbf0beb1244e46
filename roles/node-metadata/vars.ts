import { z } from 'zod';
import { clusterShape } from '../../kube/kubeadm/settings.ts';

const stringMap = z.record(z.string(), z.string()).optional();

export const nodeMetadataVars = z.strictObject({
  nodes: z
    .array(
      z.strictObject({
        name: z.string(),
        labels: stringMap,
        annotations: stringMap,
        taints: clusterShape.taints.describe('taints other than the control-plane taint'),
        taintControlPlane: z.boolean().optional().describe('whether the Node must have the control-plane taint'),
      }),
    )
    .describe('the Nodes to update; other Nodes are left alone'),
  hasWorkers: z
    .boolean()
    .default(true)
    .describe('whether the cluster has workers, so that control-plane nodes are tainted by default'),
  applyDefaultTaint: z
    .boolean()
    .default(false)
    .describe('apply that default to Nodes without taintControlPlane, instead of noting a difference'),
  runOn: z
    .array(z.string())
    .optional()
    .describe('the hosts of the play, one of which does the work; default: the control-plane nodes'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

export type NodeMetadataVars = z.output<typeof nodeMetadataVars>;
export type DesiredNode = NodeMetadataVars['nodes'][number];
export type Taint = NonNullable<DesiredNode['taints']>[number];

/** The taint with which kubeadm keeps workloads off a control-plane node. */
export const controlPlaneTaint: Taint = { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' };
