import { waitForApiServer, waitForStackedEtcd } from '../../kube/api/waits.ts';
import { controlPlaneTarget, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { isOutOfService, returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { type StaticPod, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { type Drift, selectRepairs } from '../../kube/drift/decision.ts';
import { awaitsRepair } from '../../kube/drift/node-state.ts';
import { assertSafeEtcdManifestChange } from '../../kube/etcd/stacked-version.ts';
import { assertEtcdCanRestart } from '../../kube/etcd/state.ts';
import { fileSetResources } from '../../kube/kubeadm/component-files.ts';
import { describeDrift } from '../../kube/kubeadm/drift.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import { type Context, pkg, type Script } from '../../lib/index.ts';
import {
  type ControlPlaneState,
  discardedFiles,
  findFileSet,
  type Manifests,
  reloadedPod,
  restoreFilesInUse,
} from './pod-files.ts';
import { identityChanges, isValidManifest, lacksProtection, podChanges, staticPod } from './pods.ts';

interface RestartOptions {
  /** Counts a missing protection of etcd as a change. */
  readonly protectEtcd?: boolean;
  /** The script that restarts etcd. It reads the new manifest from stdin. Default: `restartStaticPod`. */
  readonly restartEtcd?: Script | undefined;
}

/** Restarts the changed pods one at a time, with health checks, while the node is out of the load balancers. */
export async function restartChangedPods(
  context: Context,
  vars: ClusterSettings,
  state: ControlPlaneState,
  { protectEtcd = false, restartEtcd }: RestartOptions = {},
): Promise<void> {
  const { pods } = state;
  const compared = [...pods].filter(
    ([pod, { desired }]) => desired !== '' && !awaitsRepair(context, staticPodManifestPath(pod)),
  );
  const updated = compared.filter(([, manifests]) => hasOtherSettings(manifests)).map(([pod]) => pod);
  const drifts = compared.filter(([pod]) => !updated.includes(pod)).map((entry) => findStructureDrift(...entry));
  const repairs = await selectRepairs(context, vars.repairDrift, drifts);
  const outdated = await restoreFilesInUse(context, vars, state);
  const changed = [...pods].flatMap(([pod, { current, desired }]) => {
    const isForced = protectEtcd && lacksProtection(pod, current);
    const needsManifest = isForced || updated.includes(pod) || repairs.has(staticPodManifestPath(pod));
    const manifest = desired !== '' && needsManifest ? desired : undefined;
    return manifest !== undefined || outdated.includes(pod) ? { pod, manifest } : [];
  });
  if (changed.length === 0) {
    // The load balancers leave a backend disabled if its API server was still starting when they ran.
    if (!context.check && (await isOutOfService(context, vars))) await returnToService(context, vars);
    return;
  }
  if (changed.some(({ pod }) => pod === 'etcd')) await assertEtcdCanRestart(context, vars);
  const etcd = pods.get('etcd');
  if (etcd !== undefined) await assertSafeEtcdManifestChange(context, vars, etcd);
  await context.ensure(pkg('openssl'));
  await takeOutOfService(context, vars);
  try {
    for (const { pod, manifest } of changed) {
      await restartPod(context, vars, pod, manifest, pod === 'etcd' ? restartEtcd : undefined);
    }
  } catch (error) {
    // The failed pod was rolled back and is serving again, so clients need not wait for the next run.
    await returnToService(context, vars).catch(() => {});
    throw error;
  }
  await returnToService(context, vars);
}

/** Any project restores a pod's settings. */
const hasOtherSettings = ({ current, desired }: Manifests): boolean =>
  current !== desired && (current === '' || isValidManifest(current)) && podChanges(current, desired).length > 0;

/** Another structure, such as a second container, is a manual edit. */
function findStructureDrift(pod: StaticPod, { current, desired }: Manifests): Drift {
  const subject = staticPodManifestPath(pod);
  if (current === desired) return { subject, problems: [], kind: 'edit' };
  const fields = isValidManifest(current)
    ? identityChanges(current, desired).map(({ path }) => path)
    : ['its structure'];
  return { subject, problems: describeDrift(subject, fields), kind: 'edit' };
}

/** `manifest` is undefined if only the pod's files were restored. */
async function restartPod(
  context: Context,
  vars: ClusterSettings,
  pod: StaticPod,
  manifest?: string,
  restart?: Script,
): Promise<void> {
  const { host, ensure } = context;
  const api = hostApiServer(host, vars);
  const files = findFileSet(vars, pod);
  try {
    await ensure(
      manifest === undefined
        ? files && reloadedPod(pod, files, api)
        : [files && fileSetResources(files), staticPod(pod, manifest, api, restart)],
      waitForApiServer(host.name, api),
    );
  } catch (error) {
    if (files !== undefined) await ensure(discardedFiles(pod, files)).catch(() => {});
    throw error;
  }
  if (pod === 'etcd') await ensure(waitForStackedEtcd(host, controlPlaneTarget(context, vars)));
}
