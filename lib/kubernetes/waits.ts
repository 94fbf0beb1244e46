import { type HostView, type Resource, type Script, scaledTimeout, sh, waitFor } from '../index.ts';
import { etcdPeerUrl } from './etcd/members.ts';
import { type ApiServer, checkApiReady, defineKubectl } from './kubectl.ts';
import type { MembershipQuery } from './membership.ts';
import { nodeTemplate } from './nodes.ts';
import { kubeletConf } from './paths.ts';

type Via = MembershipQuery['via'];

/** Waits until the API server of this control plane itself, not the load balancer, says that it is ready. */
export function waitForApiServer(name: string, server: ApiServer): Resource<unknown> {
  return waitFor(`the API server of ${name} is ready`, {
    until: checkApiReady(server),
    seconds: 180,
    fix: `look at \`crictl ps -a\` and \`crictl logs\` of kube-apiserver and etcd on ${name}, and at \`journalctl -u kubelet\`. If etcd says that it has no leader, see “What it cannot mend” in node_modules/konverge/roles/kubeadm-join/README.md`,
  });
}

/**
 * Waits until the member of `host` votes, every member is healthy (or full), and all agree on one leader. `etcdctl` defines the shell
 * function `e` where it is asked; `log` is the command that shows what the member says.
 */
export function waitForEtcdMember(host: HostView, etcdctl: Script, log: string): Resource<unknown> {
  return waitFor(`etcd is whole with ${host.name}`, {
    until: sh`${etcdctl}
list=$(e member list) || { echo "etcd does not list its members"; exit 1; }
case $list in *${etcdPeerUrl(host.address)}*) ;; *) echo "no member at ${etcdPeerUrl(host.address)}"; exit 1 ;; esac
waiting=$(printf '%s\n' "$list" | grep -v ', started, .*, false$') && { echo "not a voting member yet: $waiting"; exit 1; }
if ! said=$(e endpoint health --cluster 2>&1); then
  # A full etcd takes no writes, and is whole for all that.
  sick=$(printf '%s\n' "$said" | grep -v -e ' is healthy' -e 'Active Alarm(s): \(NOSPACE *\)*$' -e '^Error: unhealthy cluster$')
  [ -n "$said" ] && [ -z "$sick" ] || { printf '%s\n' "$said"; exit 1; }
fi
leaders=$(e endpoint status --cluster -w json | grep -o '"leader":[0-9]*' | sort -u)
[ "$(printf '%s\n' "$leaders" | grep -c .)" -eq 1 ] || { echo "no agreement on a leader: $leaders"; exit 1; }`,
    seconds: 180,
    fix: `look at \`${log}\`; a run that is started again goes on from here`,
  });
}

/** Waits until the host’s Node is registered with the address of the inventory. Ready comes with the network. */
export function waitForNodeRegistered(host: HostView): Resource<unknown> {
  return waitFor(`Node ${host.name} is registered as ${host.address}`, {
    until: sh`node=$(timeout ${scaledTimeout(15)} kubectl --kubeconfig ${kubeletConf} --request-timeout=${scaledTimeout(10)}s get node ${host.name} \
  -o ${nodeTemplate}) || exit 1
case $node in *'|${host.address} '* | *'|${host.address}|'*) ;; *) echo "name, ready, address, …: $node"; exit 1 ;; esac`,
    seconds: 120,
    fix: `look at \`journalctl -u kubelet\` on ${host.name}, and at --node-ip in /var/lib/kubelet/kubeadm-flags.env`,
  });
}

/** Waits until the API has noticed that the kubelet of a machine that was built anew is gone. Asked on `via`. */
export function waitForNodeNotReady(name: string, via: Via): Resource<unknown> {
  return waitFor(`the old Node ${name} is no longer Ready`, {
    until: sh`${defineKubectl(via)}
node=$(k get node ${name} --ignore-not-found -o ${nodeTemplate}) || exit 1
case $node in *'|True|'*) echo "it still reports as Ready: $node"; exit 1 ;; esac`,
    seconds: 120,
    fix: `the host is bare, yet a kubelet reports as ${name}: find the other machine of that name, or delete the Node`,
  });
}
