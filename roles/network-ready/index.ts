import { defineRole } from '../../lib/index.ts';
import {
  dnsSpread,
  findHealthyControlPlane,
  findInitCandidate,
  hostApiServer,
  plannedDnsSpread,
  waitForNodesReady,
  waitForRollout,
} from '../../lib/kubernetes/internal.ts';
import { networkReadyVars } from './vars.ts';

/**
 * Afterwards the network that was installed has come up on every Node, and the cluster's DNS is on more than one. The plugin is
 * installed as soon as there is a cluster, and starts while the other hosts join; so does CoreDNS, where it alone can: on the first
 * Node. The first healthy control plane looks, for all.
 */
export const networkReady = defineRole({
  name: 'network-ready',
  vars: networkReadyVars,
  async run(context, vars) {
    const speaker = await findHealthyControlPlane(context, vars);
    const isFirst = speaker === undefined && context.check && findInitCandidate(context, vars) === context.host.name;
    if (isFirst && context.inventory.length > 1) await context.ensure(plannedDnsSpread());
    if (speaker?.host.name !== context.host.name) return;
    const api = hostApiServer(context.host, vars);
    const fix =
      'look at `kubectl -n kube-system get pods -o wide` and at `describe` and `logs` of those that are not Ready';
    const { workloads, timeout: seconds } = vars;
    const rollout =
      workloads.length === 0 ? [] : [waitForRollout({ namespace: 'kube-system', workloads, seconds, fix }, api)];
    await context.ensure(waitForNodesReady(seconds, api), dnsSpread(api), ...rollout);
  },
});

export { networkReadyVars } from './vars.ts';
