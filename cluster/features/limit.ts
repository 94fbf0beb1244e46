// Finds what a run with `--limit` cannot do, because it leaves the other hosts as they are.

import { findHealthyControlPlane } from '../../kube/control-plane/nodes.ts';
import { memberMarker } from '../../kube/etcd/external/paths.ts';
import { kubeletConf } from '../../kube/paths.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import {
  type Cluster,
  type Context,
  type HostView,
  type Probe,
  type RoleContext,
  refused,
  type Step,
  sh,
  tasks,
} from '../../lib/index.ts';
import { abbreviateNames, named, networkContains } from '../../lib/internal.ts';
import { admittedNetworksProbe } from '../../roles/firewalld/internal.ts';
import { observeBaseline } from '../../roles/verify/internal.ts';
import { type ClusterHost, isClusterHost, isControlPlane, isNode, usesDualStack } from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';
import { listAddons } from './addons/entries.ts';

type IsSelected = (host: string) => boolean;

/**
 * Returns the checks of a run with `--limit`, and no step without it. They note the cluster-wide work that is skipped,
 * and refuse a new host that the firewalls of the other hosts do not admit.
 */
export function limitSteps({
  all,
  isSelected,
}: Pick<Cluster<string, ClusterVars>, 'all' | 'isSelected'>): readonly Step<ClusterVars>[] {
  if (isSelected === undefined) return [];
  const hosts = all.hosts.filter(isClusterHost);
  const guarded = hosts.filter(({ name, vars }) => !isSelected(name) && vars.firewall === 'rules');
  const nodes = hosts.filter(isNode);
  const reporter = nodes.find(({ name }) => isSelected(name));
  const controlPlanes = nodes.filter(isControlPlane);
  const omitsControlPlane = controlPlanes.some(({ name }) => !isSelected(name));
  return [
    tasks<ClusterVars>('limit-scope', (context) => noteSkippedWork(context, controlPlanes, isSelected), {
      when: ({ name }) => omitsControlPlane && name === reporter?.name,
    }),
    tasks<ClusterVars>('limit-firewall', (context, vars) => requireAdmission(context, vars, guarded), {
      when: (host) => guarded.length > 0 && isClusterHost(host),
    }),
  ];
}

async function noteSkippedWork(
  context: RoleContext,
  controlPlanes: readonly ClusterHost[],
  isSelected: IsSelected,
): Promise<void> {
  const vars = controlPlanes[0]?.vars;
  if (vars === undefined) return;
  const access = { controlPlaneGroup: 'controlPlane', apiPort: vars.cluster.apiPort };
  const via = await findHealthyControlPlane(context, access);
  if (via === undefined || isSelected(via.host.name)) return;
  const first = via.host.name;
  // That node would otherwise record which pods were already unhealthy.
  await observeBaseline(via, access);
  const skipsAddons = listAddons(vars).length > 0 && !controlPlanes.some(({ name }) => isSelected(name));
  context.note(
    `--limit leaves out ${first}, the first healthy control-plane node, so this run skips ${skipsAddons ? 'the add-ons, ' : ''}the network plugin, kube-proxy and the checks of the whole cluster`,
  );
}

const hasJoinedProbe: Probe<boolean> = {
  script: named('has-joined', sh`if [ -e ${kubeletConf} ] || [ -e ${memberMarker} ]; then echo joined; fi`),
  parse: (out) => out.length > 0,
  assumed: true,
};

/** Only a new host asks the others, so that other runs need not connect to them. @throws Refused */
async function requireAdmission(context: Context, vars: ClusterVars, others: readonly HostView[]): Promise<void> {
  if (await context.read(hasJoinedProbe)) return;
  const { name, address, ipv6Address } = context.host;
  const results = await queryHosts(context, others, (other) => other.read(admittedNetworksProbe));
  for (const own of [address, ...(ipv6Address !== undefined && usesDualStack({ vars }) ? [ipv6Address] : [])]) {
    const closed = results
      .filter(({ answer = [] }) => answer.length > 0 && !answer.some((network) => networkContains(network, own)))
      .map(({ host }) => host.name);
    if (closed.length === 0) continue;
    throw refused(
      `the firewall on ${abbreviateNames(closed)} does not admit ${name} (${own}), and --limit keeps it from being updated`,
      { fix: 'run site without --limit, or first run site --tags firewalld without it' },
    );
  }
}
