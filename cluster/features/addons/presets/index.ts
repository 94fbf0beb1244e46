import { getOwn, isAtLeast } from '../../../../lib/internal.ts';
import type { AddonPreset } from '../preset.ts';
import { gatewayApi } from './gateway-api.ts';
import { localPath } from './local-path.ts';
import { metallb } from './metallb.ts';
import { metricsServer } from './metrics-server.ts';
import { nodelocalDns } from './nodelocal-dns.ts';
import { traefik } from './traefik.ts';

/** Of the chart's archive, as several unrelated projects have recorded it. The lock file pins the other versions. */
const certManagerChecksums: Readonly<Record<string, string>> = {
  '1.21.1': 'c27101f3f3e2349fb4a9e704316105bf7b52ad73b8c8257d3498ef7f2f6a4adc',
};

/** The versions follow cert-manager.io/docs/releases. */
const certManager: AddonPreset = {
  name: 'cert-manager',
  namespace: 'cert-manager',
  versions: { '1.29': '1.18.6', '1.31': '1.19.6', '1.32': '1.20.3', '1.33': '1.21.1' },
  source: ({ version }) => ({
    chart: {
      repository: 'https://charts.jetstack.io',
      name: 'cert-manager',
      version: `v${version}`,
      sha256: getOwn(certManagerChecksums, version),
    },
  }),
  values: ({ version }) => (isAtLeast(version, '1.15') ? { crds: { enabled: true } } : { installCRDs: true }),
};

/** The digests in the chart repository's index.yaml. */
const argoCdChecksums: Readonly<Record<string, string>> = {
  '10.1.1': 'a677dfa6ca7e9f9a71fe9bf54ea86a9011d5c7db8e137c5171e78c4493af20e5',
};

const argoCd: AddonPreset = {
  name: 'argo-cd',
  namespace: 'argocd',
  yieldsToObjects: true,
  versions: { '1.29': '10.1.1' },
  source: ({ version }) => ({
    chart: {
      url: `https://github.com/argoproj/argo-helm/releases/download/argo-cd-${version}/argo-cd-${version}.tgz`,
      sha256: getOwn(argoCdChecksums, version),
    },
  }),
  // Gives the objects the names that Argo CD's documentation uses, such as argocd-server.
  values: () => ({ fullnameOverride: 'argocd' }),
};

/** The digests in the chart repository's index.yaml. */
const headlampChecksums: Readonly<Record<string, string>> = {
  '0.45.0': '38c619e0ed5db4164b02c353bcbb24e8157c1d98d961b292f99d68cc9316b8eb',
};

const headlamp: AddonPreset = {
  name: 'headlamp',
  namespace: 'headlamp',
  yieldsToObjects: true,
  versions: { '1.29': '0.45.0' },
  source: ({ version }) => ({
    chart: {
      url: `https://github.com/kubernetes-sigs/headlamp/releases/download/headlamp-helm-${version}/headlamp-${version}.tgz`,
      sha256: getOwn(headlampChecksums, version),
    },
  }),
  // The chart would bind its ServiceAccount to cluster-admin. Users sign in with their own tokens, so it needs no role.
  values: () => ({ clusterRoleBinding: { create: false } }),
};

/** In the order of installation: pods need DNS, cert-manager and Traefik need the Gateway API, and Traefik needs MetalLB. */
export const presets: readonly AddonPreset[] = [
  nodelocalDns,
  gatewayApi,
  localPath,
  metallb,
  certManager,
  metricsServer,
  traefik,
  argoCd,
  headlamp,
];
