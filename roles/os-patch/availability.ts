import { healthyControlPlanes } from '../../kube/control-plane/nodes.ts';
import { etcdHosts } from '../../kube/etcd/external/peers.ts';
import { describeMember, type EtcdMember, etcdPeerUrl } from '../../kube/etcd/members.ts';
import { optionalEtcdStateProbe } from '../../kube/etcd/state.ts';
import { listOtherHosts, tryConnect } from '../../kube/query-hosts.ts';
import { type Context, type Probe, refused, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { defineEtcdctl, listOtherControlPlanes, usesVirtualIp } from './control-plane.ts';
import type { EtcdKind, HostState } from './node.ts';
import type { OsPatchVars } from './vars.ts';

const recoverFirst = 'recover the other hosts first (`npx konverge status` shows the problem), then run again';

/**
 * Checks that the cluster can do without this host. Its own health does not matter, so that a host which an earlier run
 * took out of service can be finished. Returns what the host is the only one of, such as `control-plane node`.
 * @throws Refused if another API server or etcd member would have to take over, and cannot
 */
export async function checkAvailability(
  context: Context,
  vars: OsPatchVars,
  { hasApiServer, etcd }: HostState,
): Promise<string | undefined> {
  const isOnlyApiServer = hasApiServer && listOtherControlPlanes(context, vars).length === 0;
  if (hasApiServer && !isOnlyApiServer) await checkApiServers(context, vars);
  const members = etcd === undefined ? [] : await readMembers(context, vars, etcd);
  checkQuorum(members, context.host, vars.allowQuorumLoss);
  if (isOnlyApiServer) return 'control-plane node';
  return members.length === 1 ? 'etcd member' : undefined;
}

const canHoldVipProbe: Probe<boolean> = {
  script: named(
    'can-hold-vip',
    sh`systemctl -q is-active keepalived.service && systemctl -q is-active haproxy.service && echo yes; exit 0`,
  ),
  parse: (out) => out.toString('utf8').trim() === 'yes',
};

async function checkApiServers(context: Context, vars: OsPatchVars): Promise<void> {
  const { name } = context.host;
  for await (const other of healthyControlPlanes(context, vars, name)) {
    if (other.host.name !== name && (!usesVirtualIp(vars) || (await other.read(canHoldVipProbe)))) return;
  }
  const needs = usesVirtualIp(vars) ? 'a ready API server, haproxy and keepalived' : 'a ready API server';
  throw refused(`no control-plane node other than ${name} has ${needs}`, { fix: recoverFirst });
}

/** Asks another member if there is one, because this host's API server or member may be stopped. */
async function readMembers(context: Context, vars: OsPatchVars, etcd: EtcdKind): Promise<readonly EtcdMember[]> {
  const [{ name } = context.host] =
    etcd === 'stacked'
      ? listOtherControlPlanes(context, vars)
      : listOtherHosts(context, etcdHosts(context.inventory, vars.etcdGroup));
  const via = await tryConnect(context, name);
  if (via === undefined) throw refused(`the etcd host ${name} is unreachable`, { fix: recoverFirst });
  const members = (await via.read(optionalEtcdStateProbe(defineEtcdctl(via, vars, etcd))))?.members;
  if (members === undefined) throw refused(`etcd does not respond on ${name}`, { fix: recoverFirst });
  return members;
}

/** @throws Refused unless all other members are healthy. They then form a quorum, except in a cluster of two. */
function checkQuorum(members: readonly EtcdMember[], host: Context['host'], allowQuorumLoss: boolean): void {
  const others = members.filter(({ peerUrls }) => !peerUrls.includes(etcdPeerUrl(host.address)));
  const unfit = others.filter(({ healthy, learner }) => !healthy || learner).map(describeMember);
  if (unfit.length > 0) {
    throw refused(`${host.name} is not patched while these etcd members cannot vote: ${unfit.join(', ')}`, {
      fix: recoverFirst,
    });
  }
  if (members.length !== 2 || allowQuorumLoss) return;
  throw refused(`etcd has two members, and would lose its quorum while ${host.name} reboots`, {
    fix: 'add a third member, or accept the outage of the API with -e patch.allowQuorumLoss=true',
  });
}
