import { z } from 'zod';
import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { type Report, reports } from '../../kube/host/report.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { checkSubnetsUnchanged } from '../../kube/network/subnets.ts';
import { ifReachable, tryConnect } from '../../kube/query-hosts.ts';
import { type Context, type Diagnostic, defineRole, type HostView } from '../../lib/index.ts';
import { assertNoProblems, familyOf, problemIf } from '../../lib/internal.ts';
import { runningNetworkProbe } from './probe.ts';

const networkPreflightVars = z.strictObject({
  podSubnet: clusterShape.podSubnet,
  serviceSubnet: clusterShape.serviceSubnet,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
});

/**
 * Refuses subnets that differ from those of the running cluster, and DNS names that resolve to other addresses than
 * before. Changes nothing, and passes if there is no cluster yet.
 */
export const networkPreflight = defineRole({
  name: 'network-preflight',
  vars: networkPreflightVars,
  async run(context, vars) {
    const report = await readRunningNetwork(context, vars.controlPlaneGroup);
    if (report === undefined) return;
    assertNoProblems([...checkSubnetsUnchanged(report, vars), ...checkResolvedAddresses(report, context.inventory)]);
  },
});

/** Reads files, not the API, whose address is in question. */
async function readRunningNetwork(context: Context, group: string): Promise<Report | undefined> {
  for (const { name } of listControlPlanes(context.inventory, group)) {
    const handle = await tryConnect(context, name);
    const report = handle && (await ifReachable(() => handle.read(runningNetworkProbe)));
    if (report !== undefined && reports(report, 'podSubnet')) return report;
  }
  return undefined;
}

function checkResolvedAddresses(report: Report, inventory: readonly HostView[]): readonly Diagnostic[] {
  const entries = report('host').map((line) => line.split(' '));
  const recorded = new Map(entries.map(([address = '', name]) => [`${name} ${familyOf(address)}`, address]));
  return inventory.flatMap(({ name, dnsName, address, ipv6Address }) =>
    [address, ipv6Address ?? []].flat().flatMap((current) => {
      const before = recorded.get(`${name} ${familyOf(current)}`);
      const field = familyOf(current) === 'IPv4' ? 'address' : 'ipv6Address';
      return problemIf(dnsName !== undefined && before !== undefined && before !== current, {
        message: `${dnsName} now has the address ${current}, but ${name} is in the cluster as ${before}`,
        fix: `correct the DNS record, or set ${field}: '${before}' for ${name}; to move the host, remove it from the cluster and add it again`,
      });
    }),
  );
}
