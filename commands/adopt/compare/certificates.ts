// Compares the lifetimes and names of the certificates that are issued again.

import { listCertificates } from '../../../kube/certificates/catalog.ts';
import { listAltNames, parseCertificate } from '../../../kube/etcd/external/certificate.ts';
import { memberIdentity } from '../../../kube/etcd/external/identities.ts';
import { defaultCertificateDays } from '../../../kube/kubeadm/settings.ts';
import { apiServerCertFile } from '../../../kube/paths.ts';
import { getAtPath } from '../../../lib/internal.ts';
import { findClusterConfiguration } from '../../../roles/control-plane-config/internal.ts';
import { readEtcdEnv } from '../kubespray.ts';
import { listBuiltInSans, normalizeName } from '../read/cluster.ts';
import { type Field, flatten, type Replacement } from './fields.ts';
import type { Subject } from './subject.ts';

const nameFields = (names: readonly string[]): readonly Field[] => names.map((name) => ['name', normalizeName(name)]);

interface NewCertificate {
  readonly days: number;
  /** Undefined if the certificate keeps its names. */
  readonly names?: readonly string[] | undefined;
}

/** The lifetime counts from today, because kubeadm used to give every certificate the start date of its CA. */
function compareCertificate(
  { host }: Subject,
  source: Pick<Replacement, 'id' | 'name' | 'replacedBy'>,
  { days, names }: NewCertificate,
): readonly Replacement[] {
  const certificate = parseCertificate(host.survey.files.get(source.name) ?? '');
  if (certificate === undefined) return [];
  const daysLeft = Math.floor((Date.parse(certificate.validTo) - Date.now()) / 86_400_000);
  const before: readonly Field[] = [['days', String(daysLeft)], ...nameFields(names ? listAltNames(certificate) : [])];
  return [{ ...source, isPublic: true, before, after: [['days', String(days)], ...nameFields(names ?? [])] }];
}

export function compareKubeadmCertificates(subject: Subject): readonly Replacement[] {
  const { host, api, settings, config } = subject;
  const days = settings.certificateValidityDays ?? defaultCertificateDays;
  const configured = flatten(getAtPath(findClusterConfiguration(config), ['apiServer', 'certSANs']));
  const names = [...listBuiltInSans(api, [host]), ...configured.map(([, name]) => name)];
  return listCertificates(settings).flatMap(({ path: name }) =>
    name === apiServerCertFile
      ? compareCertificate(subject, { id: 'certificate', name }, { days, names })
      : compareCertificate(subject, { id: 'certificate', name, replacedBy: 'renew' }, { days }),
  );
}

export function compareEtcdCertificate(subject: Subject): readonly Replacement[] {
  const { host, vars } = subject;
  const name = readEtcdEnv(host.survey).get('cert-file') ?? '';
  const names = memberIdentity(host).sans;
  return compareCertificate(subject, { id: 'etcd.certificate', name }, { days: vars.etcd.certificateDays, names });
}
