import { lines, type Resource, type Script, sh } from '../../lib/index.ts';
import { familyOf, splitNetworks } from '../../lib/internal.ts';
import { defineRules, leftoversAbsent, podNetwork } from './packet-rules.ts';

/** Removes the pod network from the kernel: its rules, and the interfaces, routes and namespaces of the pod CIDR. */
export function podNetworkAbsent(podSubnet: string): Resource<readonly string[]> {
  const helpers = defineHelpers(podSubnet);
  return leftoversAbsent('pod-network', podSubnet, {
    list: lines(helpers, sh`list`),
    remove: lines(helpers, cleanupScript(podSubnet)),
    what: 'remove the pod network',
  });
}

const interfaces = ['kube-ipvs0', 'nodelocaldns', 'vxlan.calico', 'vxlan-v6.calico', 'wireguard.cali', 'wg-v6.cali'];

/** Runs an `ip` command for the pod subnet of each family. The subnet is the last argument. */
const ipForSubnets = (podSubnet: string, ...args: readonly string[]): Script =>
  lines(
    ...splitNetworks(podSubnet).map((subnet) => sh`ip ${familyOf(subnet) === 'IPv4' ? '-4' : '-6'} ${args} ${subnet}`),
  );

const defineHelpers = (podSubnet: string): Script => sh`${defineRules(podNetwork)}
interfaces() {
  { ${ipForSubnets(podSubnet, '-o', 'addr', 'show', 'to')}; } | awk '{ print $2 }'
  for i in ${interfaces}; do [ ! -e "/sys/class/net/$i" ] || echo "$i"; done
}
routes() { { ${ipForSubnets(podSubnet, 'route', 'show', 'root')}; } | awk '{ print ($1 ~ /[.:]/) ? $1 : $1 " " $2 }'; }
namespaces() { find /run/netns -maxdepth 1 -name 'cni-*' 2>/dev/null | sed 's/.*[/]//'; }
list() {
  list_rules
  interfaces | sort -u | sed 's/^/interface /'
  routes | sed 's/^/route /'
  namespaces | sed 's/^/namespace /'
}`;

const cleanupScript = (podSubnet: string): Script => sh`
delete_rules || exit 1
for n in $(namespaces); do ip netns delete "$n"; done
${ipForSubnets(podSubnet, 'route', 'flush', 'root')}
# tunl0 comes with its kernel module and cannot be deleted.
for i in $(interfaces | sort -u); do ip link delete "$i" 2>/dev/null || ip addr flush dev "$i"; done`;
