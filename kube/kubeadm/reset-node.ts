import { type AnyResource, absent, type HostHandle } from '../../lib/index.ts';
import { roleRecordsDir } from '../../lib/internal.ts';
import { clusterIdFile } from '../backup/cluster-id.ts';
import { backupTimerAbsent } from '../backup/timer.ts';
import { approverTimerAbsent, renewalTimerAbsent } from '../certificates/timer.ts';
import { getHostRole, hostApiServer } from '../control-plane/nodes.ts';
import { vipServicesAbsent } from '../endpoint/haproxy.ts';
import { localHaproxyAbsent } from '../endpoint/local-haproxy.ts';
import { nodeEndpointProbe } from '../endpoint/state.ts';
import { serviceRetired } from '../host/retired-service.ts';
import { podNetworkAbsent } from '../network/leftovers.ts';
import { pluginDevicesAbsent, pluginFilesAbsent } from '../network/plugin-leftovers.ts';
import { kubeletService, markerDir } from '../paths.ts';
import { listPodFiles, markersProbe } from '../static-pods/state.ts';
import { markersOutsideMarkerDir } from '../unfinished.ts';
import { componentFilesRoot } from './component-files.ts';
import { resetHost } from './reset.ts';
import type { ClusterSettings } from './settings.ts';
import type { HostRole } from './state.ts';

/** Directories used only by pods, the kubelet and kubeadm. */
const directories = [componentFilesRoot, '/etc/kubernetes/tmp', '/var/log/containers', '/var/log/pods'];

/** Without a virtual IP, and on a worker, haproxy.service and keepalived belong to the operator, unless konverge configured them. */
async function balancersStopped(
  handle: HostHandle,
  settings: ClusterSettings,
  role: HostRole,
): Promise<readonly AnyResource[]> {
  if (role !== 'control-plane') return [localHaproxyAbsent];
  const vip =
    (settings.endpointMode ?? 'virtual-ip') === 'virtual-ip'
      ? ['keepalived.service', 'haproxy.service'].flatMap(serviceRetired)
      : vipServicesAbsent((await handle.read(nodeEndpointProbe)).vipFiles);
  return [...vip, localHaproxyAbsent];
}

/**
 * Removes Kubernetes from a host in any state, including an interrupted reset. Installed packages remain. `rejoinsFrom` is the
 * previous role of a node that changes it, and so keeps konverge's state.
 */
export async function resetNode(handle: HostHandle, settings: ClusterSettings, rejoinsFrom?: HostRole): Promise<void> {
  const { host } = handle;
  const { caFile, certFile, keyFile } = settings.etcd.external ?? {};
  const etcdClientFiles = [caFile, certFile, keyFile].filter((path) => path !== undefined);
  const role = rejoinsFrom ?? getHostRole(host, settings);

  await handle.ensure(
    ...renewalTimerAbsent(),
    role === 'control-plane' && approverTimerAbsent(),
    role === 'control-plane' && [backupTimerAbsent(), absent(clusterIdFile)],
    ...(await balancersStopped(handle, settings, role)),
    resetHost({ name: host.name, api: hostApiServer(host, settings) }, settings),
    // Without its configuration the kubelet would restart in a loop.
    serviceRetired(kubeletService),
    ...(await handle.read(markersProbe)).flatMap(({ fileName }) => listPodFiles(fileName).map((path) => absent(path))),
    pluginDevicesAbsent(),
    podNetworkAbsent(settings.podSubnet),
    ...pluginFilesAbsent(),
    ...etcdClientFiles.map((path) => absent(path)),
    rejoinsFrom === undefined && [
      ...markersOutsideMarkerDir.map((path) => absent(path)),
      absent(markerDir, { recursive: true }),
      absent(roleRecordsDir, { recursive: true }),
    ],
    ...directories.map((path) => absent(path, { recursive: true })),
  );
}
