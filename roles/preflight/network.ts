import { findVipInterface, hasAddressProbe } from '../../kube/endpoint/vip-interface.ts';
import { reports } from '../../kube/host/report.ts';
import { type Context, type Diagnostic, type Facts, type HostView, lines, type Probe, sh } from '../../lib/index.ts';
import {
  isDualStack,
  named,
  networkContains,
  networksOverlap,
  parseNetwork,
  problemIf,
  splitNetworks,
} from '../../lib/internal.ts';
import { type PreflightState, ping } from './probe.ts';
import type { PreflightVars } from './vars.ts';

const listAddresses = (facts: Facts): readonly string[] =>
  facts.interfaces.flatMap(({ addresses }) => addresses.map((cidr) => cidr.replace(/\/\d+$/, '')));

/** Checks that the host has its inventory address and, on a control-plane node, an interface for the VIP. */
export function checkAddress(host: HostView, facts: Facts, vars: PreflightVars): readonly Diagnostic[] {
  const { controlPlane, vip, vipInterface } = vars;
  const addresses = listAddresses(facts);
  if (addresses.includes(host.address)) {
    if (!controlPlane || vip === undefined) return [];
    const result = findVipInterface(facts, { address: host.address, vip, interface: vipInterface });
    return 'message' in result ? [result] : [];
  }
  const others = addresses.filter((address) => !address.startsWith('127.') && !address.includes(':'));
  const origin = host.dnsName === undefined ? '' : `, to which ${host.dnsName} resolves`;
  const message = `the host does not have the address ${host.address}${origin}; its addresses: ${others.join(', ') || 'none'}`;
  return [{ message, fix: 'correct the address in the inventory; if SSH uses a different address, set ssh.host' }];
}

/** Checks that a dual-stack node has its IPv6 address. The kubelet does not register a Node with an address that the host lacks. */
export function checkIpv6Address({ ipv6Address }: HostView, facts: Facts, vars: PreflightVars): readonly Diagnostic[] {
  const addresses = listAddresses(facts).filter((address) => address.includes(':') && !/^(::1$|fe80:)/.test(address));
  if (!vars.node || !isDualStack(vars.podSubnet) || ipv6Address === undefined) return [];
  return problemIf(!addresses.includes(ipv6Address), {
    message: `the host does not have the address ${ipv6Address}; its IPv6 addresses: ${addresses.join(', ') || 'none'}`,
    fix: 'correct ipv6Address in the inventory, or configure that address on the host; IPv6 must not be disabled',
  });
}

/** Checks that a cluster subnet does not overlap with a route or name server of the host. */
export function checkOverlap(
  name: string,
  subnets: string,
  { routes, dns, joined }: PreflightState,
): readonly Diagnostic[] {
  // Without a tunnel, flannel, kube-router and Cilium route the pods of other nodes through the host's own interface.
  const isNodeRange = (to: string, subnet: string): boolean =>
    name === 'podSubnet' && joined && (parseNetwork(to)?.prefix ?? 0) > (parseNetwork(subnet)?.prefix ?? 0);
  const fix = `choose another ${name}, or the host loses access to these addresses: set cluster.${name} in group_vars/all.yaml`;
  return splitNetworks(subnets).flatMap((subnet) => [
    ...routes
      .filter(({ to }) => networksOverlap(subnet, to) && !isDefaultRoute(to) && !isNodeRange(to, subnet))
      .map(({ to, via }) => ({ message: `${name} ${subnet} overlaps with the route to ${to} (${via})`, fix })),
    // On a joined node, such a name server is the cluster's own: Kubespray adds it to resolv.conf.
    ...dns
      .filter((server) => !joined && networkContains(subnet, server))
      .map((server) => ({ message: `${name} ${subnet} contains the name server ${server}`, fix })),
  ]);
}

/** Very broad routes, such as the 0.0.0.0/1 of a VPN or fc00::/7, are default routes rather than assigned networks. */
function isDefaultRoute(to: string): boolean {
  const { family, prefix = 0 } = parseNetwork(to) ?? {};
  return prefix < (family === 'IPv4' ? 4 : 9);
}

/** kube-proxy removes the rules of its previous mode only on a change to or from nftables (platformCleanup). */
export function describeIpvsLeftovers({ report }: PreflightState, { requirements }: PreflightVars): readonly string[] {
  if (!reports(report, 'ipvs') || !['', 'iptables'].includes(requirements.kubeProxyMode ?? 'unchanged')) return [];
  return [
    'kube-proxy does not remove its IPVS services and the addresses on kube-ipvs0 when it changes to iptables mode; after site, reboot the node, for example with `npx konverge patch -e patch.rebootOnce=iptables`',
  ];
}

const rounds = 3;

/** Checks that no machine outside the inventory uses the VIP. `answers` is the ping result, and `hosts` the facts of all hosts. */
export async function checkVip(
  context: Context,
  vip: string | undefined,
  { answers, hosts }: { readonly answers: boolean | undefined; readonly hosts: readonly Facts[] },
): Promise<readonly Diagnostic[]> {
  if (vip === undefined || answers !== true) return [];
  if (hosts.some((facts) => listAddresses(facts).includes(vip))) return [];
  return problemIf(await isUsedElsewhere(context, vip), {
    message: `the VIP ${vip} is in use by a machine that is not in the inventory`,
    fix: 'choose an unused address, or remove the address from that machine',
  });
}

// The VIP moves while keepalived starts, so a host may have acquired it after its facts were gathered.
async function isUsedElsewhere(context: Context, vip: string): Promise<boolean> {
  for (let round = 0; round < rounds; round++) {
    const holders = await Promise.all(context.inventory.map(({ name }) => hasVip(context, name, vip)));
    if (holders.some((holdsVip) => holdsVip !== false)) return false;
    if (!(await context.read(delayedPingProbe(vip)))) return false;
  }
  return true;
}

/** Whether a host holds the VIP now. Returns undefined if the host is unreachable. */
async function hasVip(context: Context, name: string, vip: string): Promise<boolean | undefined> {
  try {
    const handle = name === context.host.name ? context : await context.on(name);
    return await handle.read(hasAddressProbe(vip));
  } catch {
    return undefined;
  }
}

const delayedPingProbe = (vip: string): Probe<boolean> => ({
  script: named('delayed-ping', lines(sh`sleep 1`, ping(vip))),
  parse: (out) => /^vip yes$/m.test(out.toString()),
});
