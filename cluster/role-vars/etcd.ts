import type { HostView } from '../../lib/index.ts';
import { artifactSources } from '../artifacts/sources.ts';
import type { ClusterVars } from '../schema/index.ts';
import { etcdClientFiles } from '../topology.ts';
import type { buildKubeadmVars } from './kubeadm.ts';

type Host = HostView<ClusterVars>;

/** What the roles of etcd are told; `kubeadm`: what those that run kubeadm are. */
export const etcdSettings = (kubeadm: (host: Host) => ReturnType<typeof buildKubeadmVars>) => ({
  etcd: ({ vars }: Host) => ({
    ...vars.etcd,
    version: vars.versions.etcd,
    source: artifactSources('etcd', vars),
    token: vars.cluster.name,
  }),
  etcdClient: ({ vars }: Host) => ({
    source: artifactSources('etcd', vars),
    ...etcdClientFiles,
    certificateDays: vars.etcd.certificateDays,
  }),
  etcdDefrag: (host: Host) => {
    const { apiPort, etcd } = kubeadm(host);
    return { apiPort, etcd };
  },
});
