import { type Context, type Diagnostic, defineRole, type HostHandle } from '../../lib/index.ts';
import {
  type ClusterVersions,
  clusterVersionsProbe,
  controlPlaneTarget,
  defaultEtcdDataDir,
  defineStackedEtcdctl,
  drainPreviewProbe,
  etcdStateProbe,
  etcdTopology,
  findEtcdProblems,
  findHealthyControlPlane,
  hostApiServer,
  listControlPlanes,
  noControlPlane,
  stackedEtcdDataDir,
} from '../../lib/kubernetes/internal.ts';
import { assertNoProblems } from '../preflight/diagnostics.ts';
import { checkCluster, checkEtcdVersion, checkRemovedApis, deprecatedApisProbe } from './cluster-checks.ts';
import { checkHost, hostUpgradeProbe } from './host-checks.ts';
import { type UpgradePreflightVars, upgradePreflightVars } from './vars.ts';

/** Refuses an upgrade that is unsupported or would fail partway, and reports all problems at once. Changes nothing. */
export const upgradePreflight = defineRole({ name: 'upgrade-preflight', vars: upgradePreflightVars, run: runChecks });

async function runChecks(context: Context, vars: UpgradePreflightVars): Promise<void> {
  const state = await context.read(hostUpgradeProbe(stackedEtcdDataDir(vars) ?? defaultEtcdDataDir));
  assertNoProblems([...checkHost(state, vars), ...(await checkThroughApi(context, vars))]);
}

/** Each host checks its Node, each control-plane node its API server, and the first healthy one the whole cluster. */
async function checkThroughApi(context: Context, vars: UpgradePreflightVars): Promise<readonly Diagnostic[]> {
  const { host, inventory, read } = context;
  const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
  const via = await findHealthyControlPlane(context, vars);
  if (via === undefined) {
    return [{ message: noControlPlane, fix: 'repair the cluster first; npx konverge verify lists its problems' }];
  }
  const running = await via.read(clusterVersionsProbe(hostApiServer(via.host, vars)));
  const drainProblems = await checkDrain(context, via, running, vars);
  if (!controlPlanes.some(({ name }) => name === host.name)) return drainProblems;
  const checksCluster = via.host.name === host.name;
  return [
    ...drainProblems,
    ...(checksCluster ? checkCluster(running, controlPlanes, vars) : []),
    ...(checksCluster && etcdTopology(vars) === 'stacked' ? await checkEtcd(context, vars) : []),
    ...checkRemovedApis(await read(deprecatedApisProbe(hostApiServer(host, vars))), running, vars.version),
  ];
}

/** A Node is drained before its kubelet is upgraded. Reports up front what that drain would delete or wait for. */
async function checkDrain(
  { host, note }: Context,
  via: HostHandle,
  { nodes }: ClusterVersions,
  vars: UpgradePreflightVars,
): Promise<readonly Diagnostic[]> {
  const version = nodes.find(({ name }) => name === host.name)?.version;
  if (version === undefined || version === vars.version) return [];
  const preview = drainPreviewProbe(host.name, hostApiServer(via.host, vars));
  const { alone: unmanaged, closed: blocking } = await via.read(preview);
  // Only a note: some storage drivers relax their budget when the Node is cordoned.
  if (blocking.length > 0) {
    note(
      `PodDisruptionBudget ${blocking.join(', ')} currently allows no disruption: the drain of ${host.name} will wait for it`,
    );
  }
  if (vars.deleteUnmanagedPods || vars.evenAlone || unmanaged.length === 0) return [];
  return [
    {
      message: `the upgrade would delete pods without a controller on ${host.name}: ${unmanaged.join(', ')}`,
      fix: 'delete the pods, move them to a Deployment, or set drain.deleteUnmanagedPods: true',
    },
  ];
}

/** An upgrade stops one member at a time, so all others must be healthy. */
async function checkEtcd(context: Context, vars: UpgradePreflightVars): Promise<readonly Diagnostic[]> {
  const state = await context.read(etcdStateProbe(defineStackedEtcdctl(controlPlaneTarget(context, vars))));
  const problems = findEtcdProblems(state, listControlPlanes(context.inventory, vars.controlPlaneGroup));
  const fix = 'repair etcd first: an upgrade restarts its members one at a time';
  return [...problems.map((message) => ({ message, fix })), ...checkEtcdVersion(state, vars)];
}

export { upgradePreflightVars } from './vars.ts';
