// The certificates and keys that cannot work. Running programs may hide such a fault until their next restart.

import { createFinding, type Finding, withHost } from '../../cluster/core/status.ts';
import { authorityPaths } from '../../kube/certificates/authorities.ts';
import { findPkiFaults, type PkiFaults } from '../../kube/certificates/comparison.ts';
import { publicFile } from '../../kube/certificates/pki.ts';
import { getLeafRepair, getSharedRepair } from '../../kube/certificates/pki-repairs.ts';
import { staticPods } from '../../kube/control-plane/static-pod.ts';
import type { Repair } from '../../kube/diagnosis/host-causes.ts';
import { abbreviateNames, memoizeWeakly } from '../../lib/internal.ts';
import type { Expiry } from '../../roles/verify/internal.ts';
import { type ClusterSnapshot, getHostStatus } from './snapshot.ts';
import type { Cause, Explains } from './symptoms.ts';

const compareNodes = memoizeWeakly((snapshot: ClusterSnapshot): ReadonlyMap<string, PkiFaults> => {
  const nodes = snapshot.hosts.flatMap(({ name, address }) => {
    const pki = getHostStatus(snapshot, name)?.pki;
    return pki === undefined ? [] : { ...pki, name, address, isAlone: snapshot.etcdHosts.length === 1 };
  });
  const controlPlanes = nodes.filter(({ layout }) => layout !== 'worker');

  return new Map(nodes.map((node) => [node.name, findPkiFaults(node, controlPlanes)]));
});

/** `explainsOutage` matches what fails while a program of this host is down. */
export function pkiCauses(snapshot: ClusterSnapshot, host: string, explainsOutage: Explains): readonly Cause[] {
  const compared = compareNodes(snapshot).get(host);
  if (compared === undefined) return [];

  // A full disk or a stopped runtime remains a cause of its own.
  const isOfOtherProgram = (id: string): boolean => ![...staticPods, 'node'].some((kind) => id.startsWith(`${kind}/`));
  const explains: Explains = (symptom) =>
    explainsOutage(symptom) && (symptom.id === undefined || !isOfOtherProgram(symptom.id));
  const createCause = (name: string, message: string, repair: Repair): Cause => {
    const id = `pki-${name.replace('/', '-')}/${host}`;
    return { finding: withHost(createFinding('error', 'certificate', message, { id, ...repair }), host), explains };
  };

  const { node, shared, leaves } = compared;
  return [
    ...shared.map((fault) => createCause(fault.name, fault.message, getSharedRepair(node, fault))),
    ...leaves.map((fault) => createCause(fault.leaf.name, fault.message, getLeafRepair(compared, fault))),
  ];
}

/** Leaves out the certificates that a repair replaces. The expiry of another cluster's CA says nothing about this one. */
export function listOwnCertificates(snapshot: ClusterSnapshot, host: string): readonly Expiry[] {
  const { shared = [], leaves = [] } = compareNodes(snapshot).get(host) ?? {};
  const wrong = [...shared, ...leaves.map(({ leaf }) => leaf)].map(({ name }) => `pki/${publicFile(name)}`);
  return (getHostStatus(snapshot, host)?.certificates ?? []).filter(({ path }) => !wrong.includes(path));
}

/** Whether the host's stacked etcd member has a certificate or a CA that cannot work. */
export function hasEtcdPkiFault(snapshot: ClusterSnapshot, host: string): boolean {
  const { shared = [], leaves = [] } = compareNodes(snapshot).get(host) ?? {};
  return shared.some(({ name }) => name === authorityPaths.etcd) || leaves.some(({ leaf }) => leaf.reader === 'etcd');
}

/** A check that was skipped has not passed. */
export function uncheckedKeyFindings(snapshot: ClusterSnapshot): readonly Finding[] {
  const names = [...compareNodes(snapshot).values()]
    .filter(({ node }) => [...node.pairs.values()].some(({ key }) => key === 'unknown'))
    .map(({ node }) => node.name);
  if (names.length === 0) return [];

  const message = `the private keys on ${abbreviateNames(names)} were not compared with their certificates`;
  return [createFinding('note', 'certificate', message, { fix: 'install openssl there' })];
}
