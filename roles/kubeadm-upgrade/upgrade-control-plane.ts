import type { Context } from '../../lib/index.ts';
import {
  clusterVersionsProbe,
  controlPlaneTarget,
  decideUpgradeStep,
  defineStackedEtcdctl,
  etcdTopology,
  hostApiServer,
  waitForApiServer,
  waitForEtcdMember,
} from '../../lib/kubernetes/internal.ts';
import { returnToService, takeOutOfService } from '../haproxy/out-of-service.ts';
import { manifestsInPlace } from './manifests.ts';
import { addonsUpgraded, controlPlaneUpgraded } from './resources.ts';
import type { KubeadmUpgradeVars } from './vars.ts';

/**
 * A run that died may have left a manifest moved away, or a component that is just starting. Whether the cluster can be upgraded is
 * judged when it is back: until then it would seem broken.
 */
export async function resumeControlPlane(context: Context, vars: KubeadmUpgradeVars): Promise<void> {
  const { host, ensure } = context;
  // Its API server is ready when the member of etcd beside it is.
  await ensure(manifestsInPlace(vars), waitForApiServer(host.name, hostApiServer(host, vars)));
}

/** One control plane’s turn: out of the load balancers, upgraded, healthy, and in again. */
export async function upgradeControlPlane(context: Context, vars: KubeadmUpgradeVars): Promise<void> {
  const { host, ensure, read } = context;
  const api = hostApiServer(host, vars);
  await ensure(waitForApiServer(host.name, api));
  const step = decideUpgradeStep(host.name, vars.version, await read(clusterVersionsProbe(api)));
  if (step !== undefined) {
    await takeOutOfService(context, vars);
    await ensure(controlPlaneUpgraded(host.name, vars, api), waitForApiServer(host.name, api));
    await ensure(...etcdWhole(context, vars));
  }
  // Also after a run that died before it got here.
  await returnToService(context, vars.controlPlaneGroup);
  await ensure(addonsUpgraded(host.name, vars, api));
}

function etcdWhole(context: Context, vars: KubeadmUpgradeVars) {
  if (etcdTopology(vars) === 'external') return [];
  const log = `kubectl -n kube-system logs etcd-${context.host.name}`;
  return [waitForEtcdMember(context.host, defineStackedEtcdctl(controlPlaneTarget(context, vars)), log)];
}
