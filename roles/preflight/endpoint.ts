import { isIPv4 } from 'node:net';
import { isLoopbackName } from '../../kube/endpoint/hosts-file.ts';
import type { Report } from '../../kube/host/report.ts';
import { adminConf, initMarker, kubeletConf } from '../../kube/paths.ts';
import { type Diagnostic, sh } from '../../lib/index.ts';

/**
 * Prints the endpoint that a Node has joined, without starting a process. The kubelet of a control-plane node may use the
 * local API server, so admin.conf is read there.
 */
export const joinedEndpoint = sh`
if [ -e ${kubeletConf} ] && [ ! -e ${initMarker} ]; then
  conf=${kubeletConf}
  [ ! -e /etc/kubernetes/manifests/kube-apiserver.yaml ] || conf=${adminConf}
  [ ! -r "$conf" ] || while read -r key value; do
    [ "$key" != server: ] || { printf 'endpoint %s\n' "$value"; break; }
  done <"$conf"
fi`;

/** Checks that the vars keep the name and the port of the endpoint, which every kubeconfig of the cluster contains. */
export function checkSameEndpoint(report: Report, desired: string | undefined): readonly Diagnostic[] {
  const [, host, port] = /^https:\/\/([\w.-]+):(\d+)$/.exec(report('endpoint')[0] ?? '') ?? [];
  if (desired === undefined || host === undefined || `${host}:${port}` === desired) return [];
  // konverge never writes such an endpoint, so the operator has edited the file.
  if (isLoopbackName(host) || host.startsWith('127.')) return [];
  const restore = isIPv4(host)
    ? `an endpoint without a name cannot change: in cluster.endpoint, set vip (or host) to ${host} and port to ${port}, and no name`
    : `in cluster.endpoint, set name: ${host} and port: ${port}; vip and host can then change, if the load balancer listens on port ${port}`;
  return [
    {
      message: `the host has joined a cluster at ${host}:${port}, but the vars make the endpoint ${desired}`,
      fix: `${restore}. For clients that need another name or port, add the name to cluster.certSANs. If the host belongs to another cluster, reset it`,
    },
  ];
}
