import { parseDuration } from '../../../kube/api/component-config.ts';
import { getAtPath } from '../../../lib/internal.ts';
import { type ClusterHost, isNode } from '../../core/topology.ts';
import { toList, toNumber } from '../../core/values.ts';

/** Returns the time for which the kubelet delays a shutdown, or undefined without graceful node shutdown. */
export function getShutdownSeconds(host: ClusterHost, controlPlane: ClusterHost = host): number | undefined {
  const get = (field: string): unknown =>
    [host, controlPlane].map(({ vars }) => vars.kubeadm.kubelet[field]).find((value) => value !== undefined);
  const byPriority = toList(get('shutdownGracePeriodByPodPriority') ?? [])
    .map((entry) => toNumber(getAtPath(entry, ['shutdownGracePeriodSeconds']) ?? 0))
    .reduce((sum, seconds) => sum + seconds, 0);
  const seconds = byPriority || (parseDuration(get('shutdownGracePeriod')) ?? 0) / 1000;
  return isNode(host) && seconds > 0 ? seconds : undefined;
}
