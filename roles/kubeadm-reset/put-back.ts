import { absent, type HostHandle, service } from '../../lib/index.ts';
import {
  type ClusterSettings,
  getHostRole,
  hostApiServer,
  markerDir,
  resetHost,
} from '../../lib/kubernetes/internal.ts';
import { podNetworkGone } from './network.ts';

const off = { enabled: false, running: false } as const;

/** What pods, the kubelet, kubeadm and Calico leave behind and nobody else uses. */
const folders = [
  markerDir,
  '/etc/kubernetes/tmp',
  '/var/lib/calico',
  '/var/log/calico',
  '/var/log/containers',
  '/var/log/pods',
  '/run/calico',
];

/** Afterwards the host is as before Kubernetes, but for what docs/remove.md lists. From any state, also its own half-done work. */
export async function resetNode(reach: HostHandle, settings: ClusterSettings): Promise<void> {
  const { host } = reach;
  // Only control planes were given a load balancer; on a worker these would be the operator's own.
  const balancer = getHostRole(host, settings) === 'control-plane' ? ['keepalived.service', 'haproxy.service'] : [];
  const { caFile, certFile, keyFile } = settings.etcd.external ?? {};
  const ofEtcd = [caFile, certFile, keyFile].filter((path) => path !== undefined);
  await reach.ensure(
    ...balancer.map((unit) => service(unit, off)),
    resetHost({ name: host.name, api: hostApiServer(host, settings) }, settings),
    // It would start again and again for want of a configuration.
    service('kubelet.service', off),
    podNetworkGone(settings.podSubnet),
    ...ofEtcd.map((path) => absent(path)),
    ...folders.map((path) => absent(path, { recursive: true })),
  );
}
