// Finds the names that the API server's certificate must lose.

import { isIP } from 'node:net';
import { parseValidCertificate } from '../../kube/certificates/pem.ts';
import { selectRepairs } from '../../kube/drift/decision.ts';
import { describeDrift } from '../../kube/kubeadm/drift.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import { apiServerCertFile } from '../../kube/paths.ts';
import type { Context } from '../../lib/index.ts';
import { networkContains, type RecordEntry, roleRecord } from '../../lib/internal.ts';

/** The entries of `certSANs` that the certificate has had. The addresses of removed hosts look the same, and may stay. */
export const namesRecord = roleRecord('control-plane-config');

export const toEntries = (names: readonly string[]): readonly RecordEntry[] =>
  names.map((name) => ({ type: 'certificate-name', name }));

const listDnsNames = (pem: string): readonly string[] =>
  parseValidCertificate(pem)
    ?.subjectAltName?.toLowerCase()
    .match(/(?<=dns:)[^,]+/g) ?? [];

/** Returns those of the names that the certificate lists. A wildcard matches only itself. */
export const listedNames = (pem: string, names: readonly string[]): readonly string[] =>
  names.filter((name) =>
    isIP(name) === 0 ? listDnsNames(pem).includes(name.toLowerCase()) : parseValidCertificate(pem)?.checkIP(name),
  );

const normalize = (name: string): string =>
  isIP(name) === 6 ? new URL(`http://[${name}]`).hostname : name.toLowerCase();

interface Names {
  /** In PEM format. */
  readonly certificate: string;
  /** The `certSANs` of kubeadm's configuration. */
  readonly wanted: readonly string[];
  readonly recorded: readonly RecordEntry[];
}

/** Returns the recorded names that were removed from the vars. A domain name without a record is drift. */
export async function findLeftoverNames(
  context: Context,
  { repairDrift, dnsDomain, serviceSubnet }: ClusterSettings,
  { certificate, wanted, recorded }: Names,
): Promise<readonly string[]> {
  // kubeadm always adds the names and the address of the Service `kubernetes`.
  const serviceNames = ['', '.default', '.default.svc', `.default.svc.${dnsDomain}`].map((end) => `kubernetes${end}`);
  const kept = new Set([...wanted, ...serviceNames].map(normalize));
  const isService = (name: string): boolean => serviceSubnet.split(',').some((subnet) => networkContains(subnet, name));
  const isUnwanted = (name: string): boolean => !kept.has(normalize(name)) && !isService(name);
  const leftovers = recorded.map(({ name }) => name).filter(isUnwanted);
  const unknown = listDnsNames(certificate).filter(
    (name) => name.includes('.') && isUnwanted(name) && !leftovers.map(normalize).includes(name),
  );
  const problems = describeDrift(
    apiServerCertFile,
    unknown.map((name) => `the name ${name}`),
  );
  // It may be the name of a removed node, or of an earlier endpoint.
  const repairs = await selectRepairs(context, repairDrift, [
    { subject: apiServerCertFile, problems, kind: 'remnant' },
  ]);
  return repairs.size > 0 ? [...leftovers, ...unknown] : leftovers;
}
