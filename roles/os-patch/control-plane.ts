import type { ApiServer } from '../../kube/api/kubectl.ts';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { waitForApiServer, waitForEtcdMember } from '../../kube/api/waits.ts';
import { controlPlaneTarget, hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { printStaticPodPid } from '../../kube/control-plane/static-pod.ts';
import { stopApiServer } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { closeSessions } from '../../kube/endpoint/backend-state.ts';
import { waitForEndpointReady } from '../../kube/endpoint/readiness.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { localEtcdctl } from '../../kube/etcd/external/peers.ts';
import { transferLeadership } from '../../kube/etcd/member-changes.ts';
import { vipMarker } from '../../kube/paths.ts';
import { listOtherHosts, queryHosts } from '../../kube/query-hosts.ts';
import { type AnyResource, type Context, type HostHandle, type HostView, type Script, sh } from '../../lib/index.ts';
import { type EtcdKind, type HostState, temporary } from './node.ts';
import type { OsPatchVars } from './vars.ts';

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
    run: sh`set +e; ${stopApiServer(api)}`,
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

// Moves the virtual IP away from a host, and back. A move resets the connections to it.

type Endpoint = Pick<OsPatchVars, 'vip' | 'endpoint' | 'endpointPort'>;

export const usesVirtualIp = ({ endpointMode = 'virtual-ip' }: OsPatchVars): boolean => endpointMode === 'virtual-ip';

const holdsVip = ({ endpoint, vip = endpoint }: Endpoint): Script => sh`ip -o address show to ${vip} | grep -q .`;

/**
 * Drops new connections to the virtual IP, and gives the recent ones a second to end. Clients repeat their SYN, and reach
 * the next holder. Another session removes the rule, so that a killed run cannot leave it behind.
 * The remaining connections are closed: an idle watch, such as kube-proxy's, would take 30 s to notice the move.
 * The loop counts its attempts, because `poll` measures only whole seconds.
 */
function deferNewConnections({ endpoint, vip = endpoint, endpointPort }: Endpoint): Script {
  const rule = ['INPUT', '-d', vip, '-p', 'tcp', '--syn', '--dport', `${endpointPort}`, '-j', 'DROP'];
  return sh`set +e
list_clients() { ss -Htn state established src ${`${vip}:${endpointPort}`} | awk '{ print $4 }'; }
long_lived=$(list_clients)
sleep 0.5
if setsid -f sh -c 'iptables -w -I "$@" && sleep 5 && iptables -w -D "$@"' sh ${rule} </dev/null >/dev/null 2>&1; then
  n=0
  until iptables -w -C ${rule} 2>/dev/null && ! list_clients | grep -qvxF -e "$long_lived"; do
    n=$((n + 1)); [ $n -le 20 ] || break
    sleep 0.05
  done
fi
${closeSessions}`;
}

/** keepalived is disabled too, or it would claim the address at boot, before this host's API server is ready. */
const keepalivedStopped = (vars: Endpoint): AnyResource =>
  temporary('release the virtual IP', {
    unless: sh`! systemctl -q is-active keepalived.service && ! systemctl -q is-enabled keepalived.service`,
    run: sh`systemctl disable keepalived.service || exit 1
if ${holdsVip(vars)}; then
  : >${vipMarker}
  ${deferNewConnections(vars)}
fi
systemctl stop keepalived.service`,
  });

const keepalivedRunning = temporary('start keepalived', {
  unless: sh`systemctl -q is-active keepalived.service && systemctl -q is-enabled keepalived.service`,
  run: sh`systemctl enable keepalived.service && systemctl start keepalived.service`,
});

/** A keepalived that stops announces it, and the member with the highest priority takes over at once. */
const vipHandedBack = (vars: Endpoint): AnyResource =>
  temporary('hand the virtual IP back', {
    unless: sh`! ${holdsVip(vars)}`,
    run: sh`${deferNewConnections(vars)}
systemctl restart keepalived.service`,
  });

const markerRemoved = temporary('record the return of the virtual IP', {
  unless: sh`[ ! -e ${vipMarker} ]`,
  run: sh`rm -f ${vipMarker}`,
});

export async function releaseVip({ ensure }: Context, vars: OsPatchVars): Promise<void> {
  await ensure(keepalivedStopped(vars), waitForEndpointReady(vars));
}

/** Starts keepalived. It would take its address back after three seconds, without warning, so the holder hands it over first. */
async function reclaimVip(context: Context, vars: OsPatchVars, others: readonly HostView[]): Promise<void> {
  const wasHolder = await context.read(fileExistsProbe(vipMarker));
  await context.ensure(keepalivedRunning);
  if (!wasHolder) return;
  await queryHosts(context, others, (other) => other.ensure(vipHandedBack(vars)));
  await context.ensure(markerRemoved);
}
