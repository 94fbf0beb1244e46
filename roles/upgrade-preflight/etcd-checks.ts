import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { defineExternalEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { parseReportedVersions } from '../../kube/etcd/external/install.ts';
import { listEndpointHosts } from '../../kube/etcd/external/peers.ts';
import {
  checkStackedEtcdSettings,
  checkStackedV2Entries,
  etcdTagSetting,
  stackedEtcdVersion,
} from '../../kube/etcd/stacked-version.ts';
import { findEtcdProblems, optionalEtcdStateProbe, readStackedEtcd } from '../../kube/etcd/state.ts';
import { checkV2Entries } from '../../kube/etcd/v2-entries.ts';
import { checkEtcdUpgradePath } from '../../kube/etcd/versions.ts';
import type { ExternalEtcd } from '../../kube/kubeadm/settings.ts';
import { type Context, type Diagnostic, type Probe, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import type { UpgradePreflightVars } from './vars.ts';

/** Checks that etcd can reach its target version. Runs on one control-plane node. */
export async function checkEtcd(context: Context, vars: UpgradePreflightVars): Promise<readonly Diagnostic[]> {
  const { external } = vars.etcd;
  if (external === undefined) return checkStackedEtcd(context, vars);
  const alarms = await checkExternalAlarms(context.read, external);
  if (vars.etcdVersion === undefined) return alarms;
  const running = await context.read(externalVersionsProbe(external));
  const members = listEndpointHosts(context.inventory, external.endpoints);
  return [
    ...alarms,
    ...checkEtcdUpgradePath(running, vars.etcdVersion, 'versions.etcd'),
    ...(await checkV2Entries(context, { members, running, target: vars.etcdVersion, isExternal: true })),
  ];
}

/** Under an alarm etcd rejects every write, while the API server stays ready and its dry runs succeed. */
export async function checkExternalAlarms(read: Context['read'], etcd: ExternalEtcd): Promise<readonly Diagnostic[]> {
  const state = await read(optionalEtcdStateProbe(defineExternalEtcdctl(etcd)));
  return (state?.alarms ?? []).map((alarm) => ({
    message: `etcd: alarm ${alarm}`,
    fix: 'repair etcd first; npx konverge defrag frees space and clears NOSPACE',
  }));
}

/** An upgrade stops one member at a time, so all others must be healthy. */
async function checkStackedEtcd(context: Context, vars: UpgradePreflightVars): Promise<readonly Diagnostic[]> {
  const state = await readStackedEtcd(context, vars);
  const problems = findEtcdProblems(state, listControlPlanes(context.inventory, vars.controlPlaneGroup));
  const fix = 'repair etcd first: an upgrade restarts its members one at a time';
  const running = state.statuses.map(({ version }) => version);
  return [
    ...problems.map((message) => ({ message, fix })),
    ...checkEtcdUpgradePath(running, stackedEtcdVersion(vars), etcdTagSetting),
    ...(await checkStackedV2Entries(context, vars, running, stackedEtcdVersion(vars))),
    ...checkStackedEtcdSettings(vars),
  ];
}

/** Tolerates members that are down: an interrupted upgrade may have left one, and role etcd starts it again. */
export const externalVersionsProbe = (etcd: ExternalEtcd): Probe<readonly string[]> => ({
  script: named(
    'external-etcd-versions',
    sh`${defineExternalEtcdctl(etcd)}
e endpoint status -w json 2>/dev/null || :`,
  ),
  parse: (out) => parseReportedVersions(out.toString('utf8')),
});
