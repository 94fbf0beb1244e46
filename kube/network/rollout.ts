import { z } from 'zod';
import { type AnyResource, fields } from '../../lib/index.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { waitForRollout } from '../api/waits.ts';
import { clusterShape } from '../kubeadm/settings.ts';

export const networkReadyVars = z.strictObject({
  workloads: z
    .array(fields.pattern(/^(daemonset|deployment)\/\S+$/, 'is not a valid KIND/NAME', 'daemonset/calico-node'))
    .default([])
    .describe('workloads of the network plugin that must finish rolling out'),
  namespace: fields.dnsName.default('kube-system').describe('namespace of these workloads'),
  timeout: fields.seconds.default(600).describe('seconds to wait without any progress'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/** Waits until the workloads of the network plugin have rolled out, except on Nodes that are down. */
export function waitForPlugin(
  { workloads, namespace, timeout: seconds }: z.output<typeof networkReadyVars>,
  api: ApiServer,
  failedHosts: ReadonlySet<string>,
): readonly AnyResource[] {
  const fix = `run \`kubectl -n ${namespace} get pods -o wide\`, then \`describe\` and \`logs\` for the pods that are not Ready`;
  return workloads.length === 0 ? [] : [waitForRollout({ namespace, workloads, seconds, fix, failedHosts }, api)];
}
