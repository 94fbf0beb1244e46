import { dnsSpread, plannedDnsSpread } from '../../kube/api/dns-spread.ts';
import { waitForNodesReady } from '../../kube/api/waits.ts';
import { findHealthyControlPlane, findInitCandidate, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { findStalledFaults, limitWait, listStalledNodes } from '../../kube/diagnosis/earlier-faults.ts';
import { networkReadyVars, waitForPlugin } from '../../kube/network/rollout.ts';
import { defineRole } from '../../lib/index.ts';
import { hasRolePlanned, listSelectedHosts } from '../../lib/internal.ts';

/** The roles whose changes replace CoreDNS pods or add a Node. */
const movingRoles = ['coredns', 'kubeadm-objects', 'kubeadm-join', 'kubeadm-upgrade', 'node-drained'];

/**
 * Waits until the network plugin is ready on every selected node, and spreads CoreDNS over more than one node. The plugin is
 * installed before the other hosts join, so all CoreDNS pods start on the first node. Only the first healthy
 * control-plane node runs the checks.
 */
export const networkReady = defineRole({
  name: 'network-ready',
  vars: networkReadyVars,
  async run(context, vars) {
    const controlPlane = await findHealthyControlPlane(context, vars);
    const willInitialize =
      controlPlane === undefined && context.check && findInitCandidate(context, vars) === context.host.name;
    if (willInitialize && context.inventory.length > 1) await context.ensure(plannedDnsSpread());
    if (controlPlane?.host.name !== context.host.name) return;
    const api = hostApiServer(context.host, vars);
    const stalled = await findStalledFaults(context, api);
    // They count as down, so that verify fails their hosts and not this one.
    for (const { message, fix } of stalled.nodes) context.note(`${message}; it was so before this run: ${fix}`);
    const down = new Set([...context.failedHosts, ...listStalledNodes()]);
    const timeout = limitWait(stalled, vars.timeout);
    const mayMove = context.check && context.inventory.length > 1 && movingRoles.some(hasRolePlanned);
    await context.ensure(
      waitForNodesReady(timeout, api, down, listSelectedHosts()),
      dnsSpread(api, mayMove),
      ...waitForPlugin({ ...vars, timeout }, api, down, context.check),
    );
  },
});
