import {
  type AnyResource,
  type Context,
  type HostHandle,
  type HostView,
  type Script,
  scaledTimeout,
  sh,
} from '../../lib/index.ts';
import {
  type ApiServer,
  controlPlaneTarget,
  defineStackedEtcdctl,
  hostApiServer,
  listControlPlanes,
  listOtherHosts,
  printStaticPodPid,
  transferLeadership,
  waitForApiServer,
  waitForEndpointReady,
  waitForEtcdMember,
} from '../../lib/kubernetes/internal.ts';
import { localEtcdctl } from '../etcd/member-state.ts';
import { returnToService, takeOutOfService } from '../haproxy/out-of-service.ts';
import { temporary } from './node.ts';
import type { EtcdKind, HostState } from './state.ts';
import type { OsPatchVars } from './vars.ts';
import { reclaimVip, releaseVip, usesVirtualIp } from './virtual-ip.ts';

// Moves the work of a host's API server and etcd member to the other hosts, and back.

export const listOtherControlPlanes = (context: Context, vars: OsPatchVars): readonly HostView[] =>
  listOtherHosts(context, listControlPlanes(context.inventory, vars.controlPlaneGroup));

/** Whether the host has an API server whose clients can use another one. */
const hasReplacement = (context: Context, vars: OsPatchVars, state: HostState): boolean =>
  state.hasApiServer && listOtherControlPlanes(context, vars).length > 0;

/**
 * A shutdown would stop the API server and its etcd member at once, and fail the requests in progress. On SIGTERM the API
 * server leaves the Service `kubernetes`, fails /readyz for its shutdown delay, closes its port and finishes its
 * requests. It is killed after 30 s, as the kubelet would do. The kubelet stops first, because it would restart it.
 */
const apiServerStopped = ({ address, port }: ApiServer): AnyResource =>
  temporary('stop the API server', {
    unless: sh`! systemctl -q is-active kubelet.service && ! ${printStaticPodPid('kube-apiserver')}`,
    run: sh`systemctl stop kubelet.service || exit 1
pid=$(${printStaticPodPid('kube-apiserver')}) || exit 0
is_closed() { curl -sk --noproxy '*' --max-time 1 -o /dev/null ${`https://${address}:${port}/livez`}; [ $? -eq 7 ]; }
has_exited() { ! ${printStaticPodPid('kube-apiserver')} >/dev/null; }
await() { n=0; until "$1"; do n=$((n + 1)); [ $n -le "$2" ] || return 1; sleep 1; done; }
kill -TERM "$pid"
await is_closed ${scaledTimeout(120)}
await has_exited ${scaledTimeout(30)} || kill -KILL "$pid"
await has_exited ${scaledTimeout(30)}`,
  });

export const kubeletRunning: AnyResource = temporary('start the kubelet', {
  unless: sh`systemctl -q is-active kubelet.service`,
  run: sh`systemctl start kubelet.service`,
});

/** Defines the shell function `e` for the etcd member of a host. */
export const defineEtcdctl = (handle: HostHandle, vars: OsPatchVars, etcd: EtcdKind): Script =>
  etcd === 'stacked' ? defineStackedEtcdctl(controlPlaneTarget(handle, vars)) : localEtcdctl(handle.host.address);

/** Takes the API server out of the load balancers, and moves the virtual IP and etcd's leadership away. */
export async function leaveService(context: Context, vars: OsPatchVars, state: HostState): Promise<void> {
  const { host, ensure } = context;
  if (hasReplacement(context, vars, state)) {
    await takeOutOfService(context, vars);
    if (usesVirtualIp(vars)) await releaseVip(context, vars);
  }
  if (state.etcd === 'external') await ensure(transferLeadership(host.name, localEtcdctl(host.address)));
}

/** Repeats `leaveService`, because an update may have restarted haproxy, and stops the API server. */
export async function prepareReboot(context: Context, vars: OsPatchVars, state: HostState): Promise<void> {
  await leaveService(context, vars, state);
  if (hasReplacement(context, vars, state)) await context.ensure(apiServerStopped(hostApiServer(context.host, vars)));
}

/** Waits for the host's etcd member and API server, and lets them take clients again. */
export async function resumeService(context: Context, vars: OsPatchVars, state: HostState): Promise<void> {
  const { host, ensure } = context;
  const log = state.etcd === 'stacked' ? `kubectl -n kube-system logs etcd-${host.name}` : 'journalctl -u etcd';
  await ensure(
    state.hasApiServer && waitForApiServer(host.name, hostApiServer(host, vars)),
    state.etcd && waitForEtcdMember(host, defineEtcdctl(context, vars, state.etcd), log),
  );
  if (!state.hasApiServer) return;
  await returnToService(context, vars);
  if (usesVirtualIp(vars)) await reclaimVip(context, vars, listOtherControlPlanes(context, vars));
  await ensure(waitForEndpointReady(vars));
}
