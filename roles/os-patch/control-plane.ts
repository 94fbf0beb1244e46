import type { ApiServer } from '../../kube/api/kubectl.ts';
import { waitForApiServer, waitForEtcdMember } from '../../kube/api/waits.ts';
import { controlPlaneTarget, hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { printStaticPodPid } from '../../kube/control-plane/static-pod.ts';
import { stopApiServer } from '../../kube/control-plane/static-pod-replace.ts';
import { waitForEndpointReady } from '../../kube/endpoint/readiness.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { localEtcdctl } from '../../kube/etcd/external/member-state.ts';
import { transferLeadership } from '../../kube/etcd/member-changes.ts';
import { listOtherHosts } from '../../kube/query-hosts.ts';
import { type AnyResource, type Context, type HostHandle, type HostView, type Script, sh } from '../../lib/index.ts';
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

/** A shutdown would stop the API server and its etcd member at once, and fail the requests in progress. */
const apiServerStopped = (api: ApiServer): AnyResource =>
  temporary('stop the API server', {
    unless: sh`! systemctl -q is-active kubelet.service && ! ${printStaticPodPid('kube-apiserver')}`,
    run: stopApiServer(api),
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
