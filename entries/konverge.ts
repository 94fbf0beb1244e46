// The public API of 'konverge': docs/reference/api.md.

import '../lib/core/setup.ts';

export * from '../compat/exports/konverge.ts';
export { importKubespray, runBundleCommand, runLockCommand } from '../kube/commands.ts';
export type { ChartSource } from '../kube/helm/chart.ts';
export { type HelmReleaseOptions, helmRelease } from '../kube/helm/helm-release.ts';
export { type HelmReleaseAbsentOptions, helmReleaseAbsent } from '../kube/helm/helm-release-absent.ts';
export { manifest } from '../kube/manifests/manifest.ts';
export * from '../lib/index.ts';
