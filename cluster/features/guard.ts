// Compares what a host is with what the inventory says.

import { compareMembers, listDivergence } from '../../kube/etcd/comparison.ts';
import { quorumSize } from '../../kube/etcd/members.ts';
import { type CommandClass, listBlocking } from '../../kube/unfinished.ts';
import type { Diagnostic, Guard, Probe } from '../../lib/index.ts';
import { familyOf, problemIf } from '../../lib/internal.ts';
import { checkRegisteredName } from '../../roles/preflight/internal.ts';
import {
  type ClusterHost,
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isWorker,
  usesExternalEtcd,
} from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';
import { observeEtcd } from './etcd.ts';
import { networkingGuard } from './kubeadm/networking-guard.ts';
import { type JoinedNode, type Observation, observationProbe } from './observation.ts';
import { clusterDefaults } from './running-defaults.ts';
import { plainSecretsGuard } from './security/encryption-default.ts';

const isExternalMember = (host: ClusterHost): boolean => usesExternalEtcd(host) && isEtcdMember(host);

/** Finds a node or an etcd member that konverge did not create. */
function checkOwnership(host: ClusterHost, { unfinished, foreign, node, member }: Observation): readonly Diagnostic[] {
  if (unfinished.includes('adopt')) return [];
  const fix =
    'to take over a cluster of kubeadm or Kubespray, run npx konverge adopt --check; otherwise take the host out of the inventory, or first remove it from its cluster with the tool that built it; see node_modules/konverge/docs/operations/ownership.md';
  if (foreign !== undefined) return [{ message: `the host is a node that was set up by ${foreign}`, fix }];
  return problemIf(member === 'foreign' && isExternalMember(host) && node?.etcd !== 'stacked', {
    message: `the host is an etcd member that konverge did not create (it has data in ${host.vars.etcd.dataDir})`,
    fix,
  });
}

/** Reads whether the host is foreign, or its adoption is unfinished. */
export function needsAdoptionProbe(host: ClusterHost): Probe<boolean> {
  const probe = observationProbe(host.vars.etcd.dataDir);
  const needsAdoption = (observation: Observation): boolean =>
    observation.unfinished.includes('adopt') || checkOwnership(host, observation).length > 0;
  return { script: probe.script, parse: (out) => needsAdoption(probe.parse(out)), assumed: false };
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

function checkNode(host: ClusterHost, node: JoinedNode): readonly Diagnostic[] {
  const { etcd, apiPort } = host.vars.cluster;
  return [
    ...checkRegisteredName(host.name, node.name),
    ...problemIf(!isControlPlane(host) && !isWorker(host), {
      message: `the host has joined as ${describeRole(node)}, but is in no group of nodes in the inventory`,
      fix: `put it back in ${groupOf(node)}; to remove it, mark it there with state: 'leaving' and run \`npx konverge remove\``,
    }),
    ...problemIf(node.etcd !== undefined && node.etcd !== etcd, {
      message: `the API server uses ${node.etcd} etcd, but cluster.etcd is ${etcd}`,
      fix: `set cluster.etcd: ${node.etcd}, because a cluster cannot change its etcd topology`,
    }),
    ...problemIf(node.apiPort !== undefined && node.apiPort !== apiPort, {
      message: `the API server listens on port ${node.apiPort}, but cluster.apiPort is ${apiPort}`,
      fix: `set cluster.apiPort: ${node.apiPort}, because the port is fixed when the cluster is created`,
    }),
  ];
}

const describeRole = (node: JoinedNode): string => (node.isControlPlane ? 'a control-plane node' : 'a worker');
const groupOf = (node: JoinedNode): string => (node.isControlPlane ? 'controlPlane' : 'workers');

export const hasOtherRole = (host: ClusterHost, node: JoinedNode): boolean =>
  node.isControlPlane ? isWorker(host) : isControlPlane(host);

export const hasOtherAddress = (host: ClusterHost, node: JoinedNode): boolean =>
  node.addresses.some((joined) => checkAddress(host, joined).length > 0);

/** Finds the differences that only `change-nodes` applies. */
function checkNoChange(host: ClusterHost, { node, change }: Observation): readonly Diagnostic[] {
  if (change !== undefined || node === undefined) return [];
  return [
    ...problemIf(hasOtherRole(host, node), {
      message: `the host has joined as ${describeRole(node)}, but is ${node.isControlPlane ? 'not ' : ''}in controlPlane in the inventory`,
      fix: `put it back in ${groupOf(node)}, or change its role with npx konverge change-nodes`,
    }),
    ...node.addresses.flatMap((joined) => checkAddress(host, joined)),
  ];
}

const checkFinished =
  (command: CommandClass): Check =>
  ({ name }, { unfinished }) =>
    listBlocking(unfinished, command).map(({ title, fix }) => ({
      message: `${title} has not finished`,
      fix: fix(name),
    }));

/** Preflight reports a change of the IP families. */
function checkAddress(host: ClusterHost, joined: string): readonly Diagnostic[] {
  const field = familyOf(joined) === 'IPv4' ? 'address' : 'ipv6Address';
  const current = host[field];
  const source =
    host.dnsName === undefined ? `its ${field} in the inventory is` : `${host.dnsName} now has the address`;
  const restore = host.dnsName === undefined ? '' : 'correct the DNS record, or ';
  return problemIf(current !== undefined && normalize(current) !== normalize(joined), {
    message: `the host has joined as ${joined}, but ${source} ${current}`,
    fix: `${restore}set ${field}: '${joined}' if the machine still has it; otherwise run npx konverge change-nodes`,
  });
}

/** An IPv6 address has several spellings. */
const normalize = (address: string): string =>
  familyOf(address) === 'IPv6' ? new URL(`http://[${address}]`).hostname : address;

type Check = (host: ClusterHost, observation: Observation) => readonly Diagnostic[];

const createGuard = (includes: (host: ClusterHost) => boolean, checks: readonly Check[]): Guard<ClusterVars> => ({
  defaults: clusterDefaults,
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
export const ownershipGuard: Guard<ClusterVars> = createGuard(isClusterHost, [checkFinished('repair'), checkOwnership]);

const allOf = (...guards: readonly Guard<ClusterVars>[]): Guard<ClusterVars> => ({
  defaults: clusterDefaults,
  check: async (context) => (await Promise.all(guards.map((guard) => guard.check(context)))).flat(),
});

const divergenceGuard: Guard<ClusterVars> = {
  check: async ({ hosts, read }) =>
    hosts.filter(isEtcdMember).length < 2 ? [] : listDivergence(await observeEtcd(hosts, read)),
};

/** A restore does not stop leaving members. If they have a quorum of their own, there would be two clusters. */
const leavingQuorumGuard: Guard<ClusterVars> = {
  async check({ hosts, read }) {
    const members = hosts.filter(isEtcdMember);
    const leaving = members.filter(({ state }) => state === 'leaving').map(({ name }) => name);
    const staying = members.find(({ state }) => state !== 'leaving');
    if (staying === undefined || leaving.length < quorumSize(members.length)) return [];
    const comparison = await compareMembers(members, usesExternalEtcd(staying), read);
    const working = comparison.members.filter(({ name, hasLeader }) => hasLeader && leaving.includes(name));
    if (working.length < quorumSize(members.length)) return [];
    const names = working.map(({ name }) => name).join(', ');
    const message = `etcd still has a quorum on the leaving hosts ${names}, so a restore would create a second cluster`;
    return [{ host: staying.name, message, fix: `delete state: 'leaving' from ${names}, and run npx konverge status` }];
  },
};

/** `ownershipGuard` for the restore of a backup. It also refuses while the members that it leaves out have a quorum. */
export const restoreGuard: Guard<ClusterVars> = allOf(ownershipGuard, leavingQuorumGuard);

/**
 * Also refuses a run if the inventory contradicts a joined node, or etcd has diverged. Leaving hosts are exempt, because
 * `remove` is the fix.
 */
const inventoryGuard = (command: CommandClass, ...checks: readonly Check[]): Guard<ClusterVars> =>
  allOf(
    createGuard(
      (host) => isClusterHost(host) && host.state !== 'leaving',
      [checkFinished(command), checkOwnership, checkAgainstInventory, ...checks],
    ),
    divergenceGuard,
  );

/** Refuses a foreign host, an inventory that contradicts a joined node, diverged etcd members, and an operation that must finish first. */
export const clusterGuard: Guard<ClusterVars> = allOf(inventoryGuard('configuration', checkNoChange), networkingGuard);

/** `clusterGuard` for `upgrade`. It also refuses Secrets in plain text, unless `security.encryption` is false. */
export const upgradeGuard: Guard<ClusterVars> = allOf(clusterGuard, plainSecretsGuard);

/** `clusterGuard` for the renewal of certificates, which an unfinished restore may need. */
export const renewalGuard: Guard<ClusterVars> = inventoryGuard('renew', checkNoChange);

/** `clusterGuard` for commands that may run during a rotation, because they write no certificate and no static pod. */
export const maintenanceGuard: Guard<ClusterVars> = inventoryGuard('maintenance', checkNoChange);

/** `clusterGuard` for `change-nodes`. */
export const changeGuard: Guard<ClusterVars> = inventoryGuard('change-nodes');
