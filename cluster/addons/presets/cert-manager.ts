import { getOwn, isAtLeast } from '../../../lib/internal.ts';
import type { AddonPreset } from '../preset.ts';

/** Of the chart's archive, as several unrelated projects have recorded it. The lock file pins the other versions. */
const checksums: Readonly<Record<string, string>> = {
  '1.21.1': 'c27101f3f3e2349fb4a9e704316105bf7b52ad73b8c8257d3498ef7f2f6a4adc',
};

/** The versions follow cert-manager.io/docs/releases. */
export const certManager: AddonPreset = {
  name: 'cert-manager',
  namespace: 'cert-manager',
  versions: { '1.29': '1.18.6', '1.31': '1.19.6', '1.32': '1.20.3', '1.33': '1.21.1' },
  source: ({ version }) => ({
    chart: {
      repository: 'https://charts.jetstack.io',
      name: 'cert-manager',
      version: `v${version}`,
      sha256: getOwn(checksums, version),
    },
  }),
  values: ({ version }) => (isAtLeast(version, '1.15') ? { crds: { enabled: true } } : { installCRDs: true }),
};
