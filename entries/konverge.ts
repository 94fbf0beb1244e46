// The public API of 'konverge': docs/reference/api.md.

import '../lib/core/setup.ts';
import {
  addDynamicGroups,
  describeSettings,
  isSetting,
  listGroupAliases,
  separateGroups,
} from '../commands/import-kubespray/conventions.ts';
import { suggestPreflightFix } from '../kube/kubeadm/preflight-fixes.ts';
import { setInventoryConventions } from '../lib/ansible/conventions.ts';
import { setProgramFixes } from '../lib/engine/results.ts';

export {
  execOnHosts,
  importKubespray,
  initRepository,
  runBundleCommand,
  runLockCommand,
  showFacts,
} from '../commands/on-demand.ts';
export { secretsMain } from '../commands/secrets/main.ts';
export * from '../compat/exports/konverge.ts';
export type { ChartSource } from '../kube/helm/chart.ts';
export { type HelmReleaseOptions, helmRelease } from '../kube/helm/helm-release.ts';
export { type HelmReleaseAbsentOptions, helmReleaseAbsent } from '../kube/helm/helm-release-absent.ts';
export { manifest } from '../kube/manifests/manifest.ts';
export * from '../lib/index.ts';

// lib/ imports nothing from kube/. The bundle evaluates the files of these functions at their first call.
setInventoryConventions({ addDynamicGroups, describeSettings, isSetting, listGroupAliases, separateGroups });
setProgramFixes(suggestPreflightFix);
