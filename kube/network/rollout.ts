import { z } from 'zod';
import { type AnyResource, fields, type Resource } from '../../lib/index.ts';
import { listSelectedHosts } from '../../lib/internal.ts';
import { withExplanation } from '../api/explain.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { finishRollouts, hasDownNodes, rolledPastDownNodes } from '../api/stalled-rollout.ts';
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

type NetworkReadyVars = z.output<typeof networkReadyVars>;

/** Waits until the workloads of the network plugin have rolled out, except on Nodes that are down. */
export function waitForPlugin(
  { workloads, namespace, timeout: seconds }: Pick<NetworkReadyVars, 'workloads' | 'namespace' | 'timeout'>,
  api: ApiServer,
  failedHosts: ReadonlySet<string>,
  check = false,
): readonly AnyResource[] {
  if (workloads.length === 0) return [];
  const listNames = (prefix: string): readonly string[] =>
    workloads.filter((id) => id.startsWith(prefix)).map((id) => id.slice(prefix.length));
  const fix = `run \`kubectl -n ${namespace} get pods -o wide\`, then \`describe\` and \`logs\` for the pods that are not Ready`;
  const wait = waitForRollout({ namespace, workloads, seconds, fix, failedHosts, hosts: listSelectedHosts() }, api);
  const deployments = listNames('deployment/');
  // Typha and the plugins' controllers tolerate the taints of a Node that is down, or wait for its pods to end.
  const withDeployments: Resource<unknown> = {
    ...wait,
    async apply(host, state, prior) {
      const cluster = { host, kubectl: defineKubectl(api) };
      if (deployments.length > 0 && (await hasDownNodes(cluster))) {
        const names = deployments.map((name) => ({ kind: 'Deployment', name }));
        const rollouts = { namespace, workloads: names, seconds, isStateless: true };
        const finished = { ...wait, apply: () => finishRollouts(cluster, rollouts) };
        await withExplanation(finished, api, () => ({ namespace, names: deployments })).apply(host, state, prior);
      }
      await wait.apply(host, state, prior);
    },
  };
  // The counts that the wait reads can hide an outdated pod, because a Pending one on a Node that is down is updated.
  const daemonSets = { namespace, names: listNames('daemonset/'), seconds, check };
  return daemonSets.names.length === 0 ? [withDeployments] : [rolledPastDownNodes(daemonSets, api), withDeployments];
}
