import type { NamedApiServer } from '../../kube/api/kubectl.ts';
import { badInput, type HostSet, type HostView, hostSet } from '../../lib/index.ts';
import { isDualStack, withoutLeavingHosts } from '../../lib/internal.ts';
import type { ClusterVars } from '../vars.ts';
import { getBundleUrl } from './mirrors.ts';

export type ClusterHost = HostView<ClusterVars>;

/** The API server's client files for an external etcd. They are outside /etc/kubernetes/pki, which kubeadm owns. */
const clientFolder = '/etc/kubernetes/etcd-client';

export const etcdClientFiles = {
  caFile: `${clientFolder}/ca.crt`,
  certFile: `${clientFolder}/client.crt`,
  keyFile: `${clientFolder}/client.key`,
};

export const usesExternalEtcd = ({ vars }: { readonly vars: Pick<ClusterVars, 'cluster'> }): boolean =>
  vars.cluster.etcd === 'external';

/** Returns how the API servers connect to an external etcd, or undefined if etcd is stacked. */
export function externalEtcd({ cluster }: Pick<ClusterVars, 'cluster'>, members: HostSet<ClusterVars>) {
  if (cluster.etcd !== 'external') return undefined;
  return { endpoints: members.hosts.map(({ address }) => `https://${address}:2379`), ...etcdClientFiles };
}

/** Whether the host runs an etcd member. */
export const isEtcdMember = ({ groups, vars }: Pick<ClusterHost, 'groups' | 'vars'>): boolean =>
  groups.includes(vars.cluster.etcd === 'external' ? 'etcd' : 'controlPlane');

/** Whether the host is or will become a Node. Hosts that only run etcd or only serve a bundle are not. */
export const isNode = (host: Pick<ClusterHost, 'name' | 'address' | 'groups' | 'vars'>): boolean =>
  ['controlPlane', 'workers'].some((group) => host.groups.includes(group)) ||
  !(host.groups.includes('etcd') || servesBundle(host));

/** Whether the host is in none of the cluster's groups, and serves no bundle. */
export const isOutsideCluster = (host: ClusterHost): boolean =>
  !['controlPlane', 'workers', 'etcd'].some((group) => host.groups.includes(group)) && !servesBundle(host);

/** Whether the built-in playbooks manage the host. See the var `nonClusterHosts`. */
export const isClusterHost = (host: ClusterHost): boolean =>
  host.vars.nonClusterHosts !== 'ignore' || !isOutsideCluster(host);

/** Lists the control-plane nodes that are not leaving. */
export const listControlPlanes = (hosts: readonly ClusterHost[]): readonly ClusterHost[] =>
  withoutLeavingHosts(hosts).filter(isControlPlane);

type Grouped = Pick<HostView, 'groups'>;

/** Whether the host is a control-plane node. Use it as a step condition in a play that also targets workers. */
export const isControlPlane = ({ groups }: Grouped): boolean => groups.includes('controlPlane');

/** Whether the host joins as a worker. A host that is also in `controlPlane` is a control-plane node that runs pods. */
export const isWorker = (host: Grouped): boolean => host.groups.includes('workers') && !isControlPlane(host);

/** Returns the hosts for kubeadm-leave to remove. @throws BadInput if no host is marked as leaving */
export function leavingHosts({
  hosts,
}: HostSet<ClusterVars>): { name: string; address: string; groups: string[]; kubeconfigUsers: string[] }[] {
  if (hosts.length > 0)
    return hosts.map(({ name, address, groups, vars }) => ({
      name,
      address,
      groups: [...groups],
      kubeconfigUsers: [...vars.kubeconfig.users],
    }));
  throw badInput('no host is marked as leaving', {
    fix: "mark the host in hosts.ts, as in `wn02: { address: …, state: 'leaving' }`, and run again",
  });
}

/** The directory from which a host serves the bundle. */
export const bundleFolder = '/srv/bundle';

/** The host that serves the bundle installs its own packages from disk, because the server is not running yet. */
export const bundledArchives = {
  debian: `file:${bundleFolder}/debian`,
  debianSecurity: `file:${bundleFolder}/debian-security`,
};

/** Whether `mirror` is a bundle URL that points at this host. */
export function servesBundle({
  name,
  address,
  dnsName,
  vars,
}: Pick<ClusterHost, 'name' | 'address' | 'dnsName' | 'vars'>): boolean {
  const bundle = getBundleUrl(vars);
  return bundle !== undefined && [name, address, dnsName].includes(new URL(bundle).hostname);
}

/** Returns the hosts that serve a bundle. @throws BadInput if `mirror` points at no host of the inventory */
export function bundleHosts({ hosts }: HostSet<ClusterVars>): HostSet<ClusterVars> {
  const servers = hosts.filter(servesBundle);
  if (servers.length > 0) return hostSet(servers);
  const [example] = hosts;
  throw badInput('no host of the inventory serves a bundle', {
    fix: `set mirror in group_vars/all.yaml to the address of that host, for example  mirror: http://${example?.address}:${defaultBundlePort}`,
  });
}

export const defaultBundlePort = 5080;

/** Returns the port of the bundle URL, or 80 if the URL has none. */
export const bundlePort = ({ vars }: Pick<ClusterHost, 'vars'>): number =>
  Number(new URL(getBundleUrl(vars) ?? `http://bundle:${defaultBundlePort}`).port || 80);

type Networked = { readonly vars: Pick<ClusterVars, 'cluster'> };

/** Whether pods and Services have both IPv4 and IPv6 addresses. */
export const usesDualStack = ({ vars }: Networked): boolean => isDualStack(vars.cluster.podSubnet);

/** Returns the hosts of a standard group. `workers` and `etcd` are empty if the inventory does not define them. */
export type GroupLookup = (name: 'controlPlane' | 'workers' | 'etcd') => HostSet<ClusterVars>;

/** Lists the control-plane nodes, followed by the workers. */
export const listNodes = (
  group: (name: 'controlPlane' | 'workers') => HostSet<ClusterVars>,
): readonly ClusterHost[] => [...group('controlPlane').hosts, ...group('workers').hosts.filter(isWorker)];

/** Returns the API server of a control-plane node. */
export const getApiServer = ({ name, address, vars }: ClusterHost): NamedApiServer => ({
  name,
  address,
  port: vars.cluster.apiPort,
});

/** Returns the vars that configure the cluster as a whole: those of the first control-plane node. */
export const getClusterVars = (hosts: readonly ClusterHost[]): ClusterVars | undefined =>
  (listControlPlanes(hosts)[0] ?? hosts[0])?.vars;

/** The hosts from which role vars are derived. */
export interface ClusterMembers {
  readonly controlPlanes: HostSet<ClusterVars>;
  /** The first control-plane node, whose vars configure the cluster as a whole. */
  readonly first: ClusterHost | undefined;
  readonly nodes: readonly ClusterHost[];
  readonly hasWorkers: boolean;
  /** The inventory group of that name. */
  readonly etcd: HostSet<ClusterVars>;
  readonly leaving: readonly ClusterHost[];
}
