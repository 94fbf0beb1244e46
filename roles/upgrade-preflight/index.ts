import { shareReads } from '../../kube/api/shared-reads.ts';
import { checkCalicoChange, checkCalicoDowngrade } from '../../kube/calico/changes.ts';
import { calicoStateProbe, requireState } from '../../kube/calico/state.ts';
import {
  findHealthyControlPlane,
  hostApiServer,
  listControlPlanes,
  noControlPlane,
} from '../../kube/control-plane/nodes.ts';
import { checkPlatform, platformProbe } from '../../kube/host/platform.ts';
import { stackedEtcdDataDir } from '../../kube/kubeadm/settings.ts';
import { checkPluginChange, ciliumRelease } from '../../kube/network/running-plugin.ts';
import { defaultEtcdDataDir } from '../../kube/paths.ts';
import { clusterVersionsProbe } from '../../kube/upgrade/versions.ts';
import { type Context, type Diagnostic, defineRole, type HostHandle } from '../../lib/index.ts';
import { assertNoProblems } from '../../lib/internal.ts';
import { checkCluster, checkKubeadmUpdates, checkRemovedApis, deprecatedApisProbe } from './cluster-checks.ts';
import { checkEtcd } from './etcd-checks.ts';
import { checkHost, hostUpgradeProbe } from './host-checks.ts';
import { checkNodeDrain, checkSkippedApiServers, checkSystemPods } from './node-checks.ts';
import { checkStoredConfig, storedConfigProbe } from './stored-config.ts';
import { type UpgradePreflightVars, upgradePreflightVars } from './vars.ts';

/** Refuses an upgrade that is unsupported or would fail partway, and reports all problems at once. Changes nothing. */
export const upgradePreflight = defineRole({ name: 'upgrade-preflight', vars: upgradePreflightVars, run: runChecks });

async function runChecks(context: Context, vars: UpgradePreflightVars): Promise<void> {
  const state = await context.read(hostUpgradeProbe(stackedEtcdDataDir(vars) ?? defaultEtcdDataDir));
  const platform = checkPlatform(await context.read(platformProbe), vars);
  assertNoProblems([...checkHost(state, vars), ...platform, ...(await checkThroughApi(context, vars))]);
}

/** Each host checks its Node, each control-plane node its API server, and the first healthy one the whole cluster. */
async function checkThroughApi(context: Context, vars: UpgradePreflightVars): Promise<readonly Diagnostic[]> {
  const { host, inventory, read } = context;
  const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
  const via = await findHealthyControlPlane(context, vars);
  if (via === undefined) {
    return [{ message: noControlPlane, fix: 'repair the cluster first; npx konverge verify lists its problems' }];
  }
  const shared = shareReads(context, via, { purpose: `upgrade to ${vars.version}`, skippedHosts: vars.skippedHosts });
  const running = await shared.read(clusterVersionsProbe(hostApiServer(via.host, vars)));
  const nodeProblems = [
    ...(await checkNodeDrain(context, shared, running, vars)),
    ...checkSkippedApiServers(context, running, vars),
  ];
  if (!controlPlanes.some(({ name }) => name === host.name)) return nodeProblems;
  const checksCluster = via.host.name === host.name;
  const sharing = { ...context, read: shared.read };
  const podProblems = checksCluster ? await checkSystemPods(sharing, running, vars) : [];
  const updateProblems = checksCluster ? await checkKubeadmUpdates(sharing, running, vars) : [];
  return [
    // The check of the drain also covers cluster DNS, and all three report a webhook that hangs.
    ...new Map([...nodeProblems, ...podProblems, ...updateProblems].map((one) => [one.message, one])).values(),
    ...(checksCluster ? checkCluster(running, controlPlanes, vars) : []),
    ...(checksCluster ? checkStoredConfig(await read(storedConfigProbe(hostApiServer(host, vars))), vars.version) : []),
    ...(checksCluster ? [...(await checkEtcd(context, vars)), ...(await checkCalico(context, vars))] : []),
    ...(checksCluster ? await checkCilium(via, vars) : []),
    ...checkRemovedApis(
      await read(deprecatedApisProbe(hostApiServer(host, vars))),
      running,
      vars.version,
      vars.ignoreRemovedApis,
    ),
  ];
}

async function checkCalico(context: Context, vars: UpgradePreflightVars): Promise<readonly Diagnostic[]> {
  if (vars.calico === undefined) return [];
  const api = hostApiServer(context.host, vars);
  const state = requireState(await context.read(calicoStateProbe(api)));
  return [
    ...(vars.refuseCalicoDowngrade === true ? checkCalicoDowngrade(state, vars.calico) : []),
    ...(await checkCalicoChange(context, api, state, { version: vars.calico })),
  ];
}

async function checkCilium(via: HostHandle, vars: UpgradePreflightVars): Promise<readonly Diagnostic[]> {
  if (vars.cilium === undefined) return [];
  const desired = { plugin: 'cilium', release: ciliumRelease, version: vars.cilium };
  return checkPluginChange(via, hostApiServer(via.host, vars), desired);
}
