import { getOwn } from '../../../lib/internal.ts';
import type { AddonPreset } from '../preset.ts';

/** The digests in the chart repository's index.yaml. */
const checksums: Readonly<Record<string, string>> = {
  '0.45.0': '38c619e0ed5db4164b02c353bcbb24e8157c1d98d961b292f99d68cc9316b8eb',
};

export const headlamp: AddonPreset = {
  name: 'headlamp',
  namespace: 'headlamp',
  yieldsToObjects: true,
  versions: { '1.29': '0.45.0' },
  source: ({ version }) => ({
    chart: {
      url: `https://github.com/kubernetes-sigs/headlamp/releases/download/headlamp-helm-${version}/headlamp-${version}.tgz`,
      sha256: getOwn(checksums, version),
    },
  }),
  // The chart would bind its ServiceAccount to cluster-admin. Users sign in with their own tokens, so it needs no role.
  values: () => ({ clusterRoleBinding: { create: false } }),
};
