import type { HostSet, HostView } from '../lib/index.ts';
import { servesBundle } from './artifacts/bundle-host.ts';
import type { ClusterVars } from './schema/index.ts';

/** Where a control plane keeps what its API server shows to an external etcd. kubeadm's own pki folder is its own. */
const clientFolder = '/etc/kubernetes/etcd-client';

export const etcdClientFiles = {
  caFile: `${clientFolder}/ca.crt`,
  certFile: `${clientFolder}/client.crt`,
  keyFile: `${clientFolder}/client.key`,
};

export const usesExternalEtcd = ({ vars }: { readonly vars: Pick<ClusterVars, 'cluster'> }): boolean =>
  vars.cluster.etcd === 'external';

/** How the API servers reach an external etcd; undefined = it is stacked. */
export function externalEtcd({ cluster }: Pick<ClusterVars, 'cluster'>, members: HostSet<ClusterVars>) {
  if (cluster.etcd !== 'external') return undefined;
  return { endpoints: members.hosts.map(({ address }) => `https://${address}:2379`), ...etcdClientFiles };
}

/** Whether a member of etcd runs on a host. */
export const isEtcdMember = ({
  groups,
  vars,
}: {
  readonly groups: readonly string[];
  readonly vars: ClusterVars;
}): boolean => groups.includes(vars.cluster.etcd === 'external' ? 'etcd' : 'controlPlane');

/** A Node of the cluster, or meant to be one: as against a host that only etcd runs on, or that only serves a bundle. */
export const isNode = (host: Pick<HostView<ClusterVars>, 'name' | 'address' | 'groups' | 'vars'>): boolean =>
  ['controlPlane', 'workers'].some((group) => host.groups.includes(group)) ||
  !(host.groups.includes('etcd') || servesBundle(host));
