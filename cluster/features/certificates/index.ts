import { defaultCaDays, defaultCertificateDays } from '../../../kube/kubeadm/settings.ts';
import type { NodeIdentity } from '../../../kube/kubelet/serving-requests.ts';
import type { Problem } from '../../../lib/index.ts';
import { formatCount, isAtLeast, omitUndefined } from '../../../lib/internal.ts';
import {
  clusterWide,
  controlPlanes,
  etcdAndControlPlanes,
  type Feature,
  nodes,
  onEachHost,
  perControlPlane,
  unless,
} from '../../core/feature.ts';
import { getBundleUrl } from '../../core/mirrors.ts';
import { at, error, note } from '../../core/problems.ts';
import { calendarEvent } from '../../core/rules.ts';
import {
  type ClusterHost,
  type ClusterMembers,
  externalEtcd,
  isControlPlane,
  usesExternalEtcd,
} from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { buildEndpointVars, buildModeVars } from '../endpoint/modes.ts';
import type { KubeadmBuilder } from '../kubeadm/index.ts';
import { describeServingNode, usesServerTlsBootstrap } from '../kubeadm/kubelet.ts';
import { checkAuthorities } from './authorities.ts';
import { checkComponentFiles, checkIssuerCAs, checkTrustedCAs } from './loadable.ts';
import { getRenewalSchedule } from './schedule.ts';

/** Checks the certificate lifetimes against the Kubernetes version, each other and the thresholds. */
function checkCertificates({ certificates, versions, status }: ClusterVars): readonly Problem[] {
  const { days, validityDays = defaultCertificateDays, caValidityDays = defaultCaDays } = certificates;
  const unsupported = error(
    `needs Kubernetes 1.31, but versions.kubernetes is ${versions.kubernetes}`,
    'remove it until the cluster is upgraded',
  );
  return [
    ...(['validityDays', 'caValidityDays'] as const).flatMap((key) =>
      at(
        ['certificates', key],
        certificates[key] !== undefined && !isAtLeast(versions.kubernetes, '1.31') && unsupported,
      ),
    ),
    ...at(
      ['certificates', 'days'],
      days >= validityDays &&
        error(
          `must be less than the lifetime of ${formatCount(validityDays, 'day')}`,
          'lower it or remove it; to renew now, run `npx konverge renew --force`',
        ),
    ),
    ...at(
      ['certificates', certificates.validityDays === undefined ? 'caValidityDays' : 'validityDays'],
      validityDays > caValidityDays &&
        error(
          `certificates of ${formatCount(validityDays, 'day')} would outlast their CA of ${formatCount(caValidityDays, 'day')}`,
          'lower certificates.validityDays, or raise certificates.caValidityDays, which takes effect only in a new cluster or with rotate-ca',
        ),
    ),
    ...at(
      ['certificates', 'validityDays'],
      validityDays <= (certificates.validityDays === undefined ? 0 : status.certificateDays) &&
        note('status will always warn that the certificates expire soon', 'lower status.certificateDays'),
    ),
  ];
}

function identify(node: ClusterHost): NodeIdentity {
  const { required: _required, ...identity } = describeServingNode(node);
  return identity;
}

export const certificatesRoleVars = ({ etcd, first, nodes: members }: ClusterMembers, kubeadm: KubeadmBuilder) => ({
  kubeCertificates: (host: ClusterHost) => ({ ...kubeadm(host), days: host.vars.certificates.days }),
  kubeletCertificate: ({ vars }: ClusterHost) => {
    const { endpoint, endpointPort, apiPort } = buildEndpointVars(vars);
    return { endpoint, endpointPort, apiPort };
  },
  certificateSchedule: ({ vars, groups }: ClusterHost) => ({
    schedule: getRenewalSchedule({ vars, groups }, first),
    days: vars.certificates.days,
    ...omitUndefined({ certificateValidityDays: vars.certificates.validityDays }),
    ...(isControlPlane({ groups }) && members.some(usesServerTlsBootstrap) && { servingNodes: members.map(identify) }),
    ...buildModeVars(vars.cluster),
    ...(getBundleUrl(vars) !== undefined && { usesBundle: true }),
    users: vars.kubeconfig.users,
    externalEtcd: externalEtcd(vars, etcd),
    ...(usesExternalEtcd({ vars }) && { managedEtcd: { certificateDays: vars.etcd.certificateDays } }),
    apiPort: vars.cluster.apiPort,
  }),
});

export const certificatesFeature: Feature = {
  effects: {
    certificates: clusterWide,
    'certificates.days': { scope: etcdAndControlPlanes },
    'certificates.schedule': perControlPlane,
    'certificates.authorities.etcd': {
      ...clusterWide,
      unused: unless((vars) => !usesExternalEtcd({ vars }), 'with an external etcd', 'remove it'),
    },
  },
  rules: { 'certificates.schedule': calendarEvent },
  checks: [
    onEachHost(checkAuthorities, controlPlanes),
    onEachHost(checkCertificates, controlPlanes),
    onEachHost(checkIssuerCAs, controlPlanes),
    onEachHost(checkComponentFiles, nodes),
    onEachHost(checkTrustedCAs, nodes),
  ],
};
