import type { Facts, HostView } from '../../lib/index.ts';
import { cidrContains, cidrsOverlap, parseAddress, parseCidr } from '../../lib/internal.ts';
import { findVipInterface } from '../keepalived/vip-interface.ts';
import type { Complaint } from './complaint.ts';
import type { PreflightVars } from './machine.ts';
import type { PreflightState } from './probe.ts';

/** Whether the addresses of the cluster and of the network that the host is in go together. */
export function networkComplaints(
  host: HostView,
  facts: Facts,
  seen: PreflightState,
  vars: PreflightVars,
): readonly Complaint[] {
  return [
    ...addressComplaints(host, facts, vars),
    ...overlapComplaints('podSubnet', vars.podSubnet, seen),
    ...overlapComplaints('serviceSubnet', vars.serviceSubnet, seen),
  ];
}

export const addressesOf = (facts: Facts): readonly string[] =>
  facts.interfaces.flatMap(({ addresses }) => addresses.map((each) => each.replace(/\/\d+$/, '')));

function addressComplaints(
  host: HostView,
  facts: Facts,
  { controlPlane, vip, vipInterface }: PreflightVars,
): readonly Complaint[] {
  const has = addressesOf(facts);
  if (has.includes(host.address)) {
    if (!controlPlane || vip === undefined) return [];
    const place = findVipInterface(facts, { address: host.address, vip, interface: vipInterface });
    return 'wrong' in place ? [{ what: place.wrong, fix: place.fix }] : [];
  }
  const others = has.filter((each) => !each.startsWith('127.') && !each.includes(':'));
  return [
    {
      what: `it has no address ${host.address}, but ${others.join(', ') || 'none at all'}`,
      fix: 'correct its address in the inventory; how it is reached over SSH, where that differs, is ssh.host',
    },
  ];
}

function overlapComplaints(name: string, subnet: string, { routes, dns }: PreflightState): readonly Complaint[] {
  const wished = parseCidr(subnet);
  if (wished === undefined) return [];
  const fix = `choose another ${name}: what the host reaches there now would be lost`;
  const ofRoutes = routes.flatMap(({ to, via }) => {
    const route = parseCidr(to);
    // Half of the Internet through a VPN is not a network that somebody numbered.
    if (route === undefined || route.prefix < 4 || !cidrsOverlap(wished, route)) return [];
    return [{ what: `${name} ${subnet} overlaps with the route to ${to} (${via})`, fix }];
  });
  const ofDns = dns.flatMap((server) => {
    const address = parseAddress(server);
    if (address === undefined || !cidrContains(wished, address)) return [];
    return [{ what: `${name} ${subnet} holds the name server ${server}`, fix }];
  });
  return [...ofRoutes, ...ofDns];
}
