import { getOwn } from '../../../lib/internal.ts';
import type { AddonPreset } from '../preset.ts';

/** The digests in the chart repository's index.yaml. */
const checksums: Readonly<Record<string, string>> = {
  '10.1.1': 'a677dfa6ca7e9f9a71fe9bf54ea86a9011d5c7db8e137c5171e78c4493af20e5',
};

export const argoCd: AddonPreset = {
  name: 'argo-cd',
  namespace: 'argocd',
  yieldsToObjects: true,
  versions: { '1.29': '10.1.1' },
  source: ({ version }) => ({
    chart: {
      url: `https://github.com/argoproj/argo-helm/releases/download/argo-cd-${version}/argo-cd-${version}.tgz`,
      sha256: getOwn(checksums, version),
    },
  }),
  // Gives the objects the names that Argo CD's documentation uses, such as argocd-server.
  values: () => ({ fullnameOverride: 'argocd' }),
};
