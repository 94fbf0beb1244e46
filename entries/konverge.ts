// The public API of 'konverge': docs/reference/api.md.

import '../lib/core/setup.ts';
import '../lib/cli/missing-main.ts';

export {
  execOnHosts,
  importKubespray,
  initRepository,
  runBundleCommand,
  runLockCommand,
  runReleasesCommand,
  showFacts,
} from '../commands/on-demand.ts';
export { secretsMain } from '../commands/secrets/main.ts';
// These take the place of the exports of lib/index.ts with the same names.
export { fromAnsible, main, run, runReadCommand } from '../commands/with-hooks.ts';
export type { ChartSource } from '../kube/helm/chart.ts';
export { type HelmReleaseOptions, helmRelease } from '../kube/helm/helm-release.ts';
export { type HelmReleaseAbsentOptions, helmReleaseAbsent } from '../kube/helm/helm-release-absent.ts';
export { manifest } from '../kube/manifests/manifest.ts';
export type { RunResult } from '../lib/cli/run.ts';
export type { RunOptions } from '../lib/cli/run-options.ts';
export * from '../lib/index.ts';
export type { Recap, StoppedRun, Undeclared } from '../lib/report/events.ts';
export type { PlaybookEvent, RunError } from '../lib/report/json.ts';
export type * from './signature-types/konverge.ts';
