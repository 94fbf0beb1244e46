import { z } from 'zod';
import { ignoreAdmissionErrors } from '../../kube/api/admission.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { fields } from '../../lib/index.ts';
import { nodeDrained } from '../node-drained/index.ts';

export const ignoreRemovedApis = z
  .array(fields.pattern(/^[a-z0-9.-]+\/v\w+$/, 'is not a GROUP/VERSION', 'flowcontrol.apiserver.k8s.io/v1beta3'))
  .optional()
  .describe('APIs, as GROUP/VERSION, that an upgrade may remove although a client has requested them');

export const upgradePreflightVars = z.strictObject({
  ...clusterShape,
  deleteUnmanagedPods: nodeDrained.schema.shape.deleteUnmanagedPods,
  ignoreAdmissionErrors,
  ignoreRemovedApis,
  containerd: fields.version('1.7.2').describe('target containerd version'),
  runc: fields
    .version('1.1.12')
    .optional()
    .describe('target runc version; unset: only a new kubelet counts as a drain'),
  skippedHosts: z.array(z.string()).optional().describe('control-plane nodes that this run does not upgrade'),
  etcdVersion: fields.version('3.6.14').optional().describe('target version of external etcd; unset: not checked'),
  calico: fields.version('3.31.7').optional().describe('target Calico version; unset: not checked'),
  refuseCalicoDowngrade: z.boolean().optional().describe('refuse if the cluster runs a newer Calico than that'),
  cilium: z.string().optional().describe('target Cilium version; unset: not checked'),
});

export type UpgradePreflightVars = z.output<typeof upgradePreflightVars>;
