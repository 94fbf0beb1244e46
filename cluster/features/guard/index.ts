import type { Diagnostic, Guard } from '../../../lib/index.ts';
import { familyOf, problemIf } from '../../../lib/internal.ts';
import { checkRegisteredName } from '../../../roles/preflight/identity.ts';
import {
  type ClusterHost,
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isWorker,
  usesExternalEtcd,
} from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { type JoinedNode, type Observation, observationProbe } from './observe.ts';

// Compares what a host is with what the inventory says.

const isExternalMember = (host: ClusterHost): boolean => usesExternalEtcd(host) && isEtcdMember(host);

/** Finds a node or an etcd member that konverge did not create. */
function checkOwnership(host: ClusterHost, { foreign, node, member }: Observation): readonly Diagnostic[] {
  const fix =
    'konverge does not take over clusters: take the host out of the inventory, or first remove it from its cluster with the tool that built it; see node_modules/konverge/docs/operations/ownership.md';
  if (foreign !== undefined) return [{ message: `the host is a node that was set up by ${foreign}`, fix }];
  return problemIf(member === 'foreign' && isExternalMember(host) && node?.etcd !== 'stacked', {
    message: `the host is an etcd member that konverge did not create (it has data in ${host.vars.etcd.dataDir})`,
    fix,
  });
}

/** Finds the differences between the inventory and a node or an etcd member that no command can apply. */
function checkAgainstInventory(host: ClusterHost, { node, member }: Observation): readonly Diagnostic[] {
  const memberAddress = isExternalMember(host) && member !== 'foreign' ? member?.address : undefined;
  return [
    ...(node === undefined ? [] : checkNode(host, node)),
    ...problemIf(memberAddress !== undefined && memberAddress !== host.address, {
      message: `the etcd member has the address ${memberAddress}, but the inventory has ${host.address}`,
      fix: `restore the address ${memberAddress}; to move the member, replace it with a new host, as node_modules/konverge/roles/etcd/README.md describes`,
    }),
  ];
}

const rejoin = "mark it with state: 'leaving', run `npx konverge remove`, then delete the mark and run site";

function checkNode(host: ClusterHost, node: JoinedNode): readonly Diagnostic[] {
  const [role, group] = node.isControlPlane ? ['a control-plane node', 'controlPlane'] : ['a worker', 'workers'];
  const otherwise = isWorker(host) ? 'not in controlPlane' : 'in no group of nodes';
  const desired = isControlPlane(host) ? 'in controlPlane' : otherwise;
  const { etcd } = host.vars.cluster;
  return [
    ...checkRegisteredName(host.name, node.name),
    ...problemIf(node.isControlPlane ? !isControlPlane(host) : !isWorker(host), {
      message: `the host has joined as ${role}, but is ${desired} in the inventory`,
      fix: `put it back in ${group}; to change its role, leave it there, mark it with state: 'leaving' and run \`npx konverge remove\`, then change its groups, delete the mark and run site`,
    }),
    ...node.addresses.flatMap((joined) => checkAddress(host, joined)),
    ...problemIf(node.etcd !== undefined && node.etcd !== etcd, {
      message: `the API server uses ${node.etcd} etcd, but cluster.etcd is ${etcd}`,
      fix: `set cluster.etcd: ${node.etcd}, because a cluster cannot change its etcd topology`,
    }),
  ];
}

/** Preflight reports a change of the IP families. */
function checkAddress(host: ClusterHost, joined: string): readonly Diagnostic[] {
  const field = familyOf(joined) === 'IPv4' ? 'address' : 'ipv6Address';
  const current = host[field];
  const source =
    host.dnsName === undefined ? `its ${field} in the inventory is` : `${host.dnsName} now has the address`;
  const restore = host.dnsName === undefined ? '' : 'correct the DNS record, or ';
  return problemIf(current !== undefined && normalize(current) !== normalize(joined), {
    message: `the host has joined as ${joined}, but ${source} ${current}`,
    fix: `${restore}set ${field}: '${joined}' if the machine still has it; otherwise ${rejoin}`,
  });
}

/** An IPv6 address has several spellings. */
const normalize = (address: string): string =>
  familyOf(address) === 'IPv6' ? new URL(`http://[${address}]`).hostname : address;

type Check = (host: ClusterHost, observation: Observation) => readonly Diagnostic[];

const createGuard = (includes: (host: ClusterHost) => boolean, checks: readonly Check[]): Guard<ClusterVars> => ({
  async check({ hosts, read }) {
    const problems = hosts.filter(includes).map(async (host) => {
      const observation = await read(host.name, observationProbe(host.vars.etcd.dataDir));
      const found = observation === undefined ? [] : checks.flatMap((check) => check(host, observation));
      return found.map((problem) => ({ ...problem, host: host.name }));
    });
    return (await Promise.all(problems)).flat();
  },
});

/** Refuses a run if a host belongs to a cluster that konverge did not build. For commands that repair or destroy. */
export const ownershipGuard: Guard<ClusterVars> = createGuard(isClusterHost, [checkOwnership]);

/** Also refuses a run if the inventory contradicts a joined node. Leaving hosts are exempt, because `remove` is the fix. */
export const clusterGuard: Guard<ClusterVars> = createGuard(
  (host) => isClusterHost(host) && host.state !== 'leaving',
  [checkOwnership, checkAgainstInventory],
);
