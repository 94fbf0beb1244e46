import { z } from 'zod';
import { configMapEntry } from '../../kube/api/component-config.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { waitForApiServer, waitForStackedEtcd } from '../../kube/api/waits.ts';
import {
  checkHostInGroup,
  controlPlaneTarget,
  hostApiServer,
  isActingNode,
  listControlPlanes,
} from '../../kube/control-plane/nodes.ts';
import { isOutOfService, returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { listStaticPods, type StaticPod } from '../../kube/control-plane/static-pod.ts';
import { finishedRestart, staticPodHealthCheck } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { assertSafeEncryptionChange } from '../../kube/encryption/node-setup.ts';
import { assertSafeEtcdManifestChange } from '../../kube/etcd/stacked-version.ts';
import { assertEtcdCanRestart } from '../../kube/etcd/state.ts';
import { fileSetResources } from '../../kube/kubeadm/component-files.ts';
import { buildInitConfig, listNodeAddresses } from '../../kube/kubeadm/config.ts';
import { type ClusterSettings, clusterShape } from '../../kube/kubeadm/settings.ts';
import { assertKubeletsVerifiable } from '../../kube/kubelet/serving-trust.ts';
import { type Context, defineRole, type Probe, pkg, refused } from '../../lib/index.ts';
import { getAtPath } from '../../lib/internal.ts';
import { apiServerCertificate, missingNames } from './certificate.ts';
import { findClusterConfiguration, findImmutableChanges, mergeSettings } from './cluster-configuration.ts';
import {
  type ControlPlaneState,
  controlPlaneStateProbe,
  discardedFiles,
  findFileSet,
  reloadedPod,
  restoreFilesInUse,
  tidiedFiles,
} from './pod-files.ts';
import { podChanges, staticPod } from './pods.ts';

export const controlPlaneConfigVars = z.strictObject({
  ...clusterShape,
  decrypts: z
    .boolean()
    .optional()
    .describe('whether the role secrets-encryption decrypts the Secrets earlier in the run'),
});

/**
 * Applies the flags, files, volumes and certificate SANs from the vars to a control-plane node, and stores them in
 * kubeadm-config for later joins and upgrades. Skips a host that has not joined yet. Run with `serial: 1`.
 */
export const controlPlaneConfig = defineRole({
  name: 'control-plane-config',
  vars: controlPlaneConfigVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  run: configureControlPlane,
});

async function configureControlPlane(context: Context, vars: z.output<typeof controlPlaneConfigVars>): Promise<void> {
  const { host, inventory, ensure } = context;
  const api = hostApiServer(host, vars);
  const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
  const machine = { name: host.name, address: host.address };
  const config = buildInitConfig({ settings: vars, machine, controlPlanes });
  const state = await readState(context, controlPlaneStateProbe(listStaticPods(vars), config, api), api);
  if (state === undefined) return;
  const updated = updateStoredConfig(state, config);
  await assertKubeletsVerifiable(context, state.pods.get('kube-apiserver'), api);
  await assertSafeEncryptionChange(context, state.pods.get('kube-apiserver'), vars.decrypts === true);
  const names = [vars.endpoint, vars.vip ?? [], vars.certSANs, host.name, listNodeAddresses(host, vars)].flat();
  if (missingNames(state.certificate, names).length > 0) {
    await ensure(pkg('openssl'), apiServerCertificate(names, config, api));
  }
  await restartChangedPods(context, vars, state);
  const isStoring = updated !== state.stored && (await isActingNode(context, vars));
  if (isStoring) {
    if (addonImages(state.stored) !== addonImages(updated)) {
      context.note('CoreDNS and kube-proxy get their new image at the next upgrade');
    }
    await ensure(configMapEntry('kubeadm-config', 'ClusterConfiguration', updated, api));
  }
  // Under `--check`, the first node has not stored the new configuration as it would have by now.
  const tidied = tidiedFiles(vars, state, isStoring || context.check ? updated : state.stored);
  if (tidied.length > 0) await ensure(tidied);
}

/** Reads the state after finishing any restart that a crash of the host interrupted. */
async function readState(
  { read, ensure }: Context,
  probe: Probe<ControlPlaneState | undefined>,
  api: ApiServer,
): Promise<ControlPlaneState | undefined> {
  const state = await read(probe);
  if (state === undefined || state.interrupted.length === 0) return state;
  await ensure(state.interrupted.map((pod) => finishedRestart(pod, api)));
  return read(probe);
}

/** Returns the fields that select the images of CoreDNS and kube-proxy, which only kubeadm applies. */
const addonImages = (configuration: string): string =>
  JSON.stringify(
    [['imageRepository'], ['dns', 'imageRepository'], ['dns', 'imageTag']].map((path) =>
      getAtPath(findClusterConfiguration(configuration), path),
    ),
  );

/**
 * Returns the ClusterConfiguration to store.
 * @throws Refused if the vars change an immutable setting
 */
function updateStoredConfig({ stored }: ControlPlaneState, config: string): string {
  const desired = findClusterConfiguration(config);
  const conflicts = findImmutableChanges(stored, desired);
  if (conflicts.length > 0) {
    throw refused(`the vars change immutable cluster settings: ${conflicts.join('; ')}`, {
      fix: 'restore the previous values: they cannot be changed in an existing cluster',
    });
  }
  return mergeSettings(stored, desired);
}

/** Restarts the changed pods one at a time, with health checks, while the node is out of the load balancers. */
async function restartChangedPods(context: Context, vars: ClusterSettings, state: ControlPlaneState): Promise<void> {
  const { pods } = state;
  const outdated = await restoreFilesInUse(context, vars, state);
  const changed = [...pods].flatMap(([pod, { current, desired }]) => {
    const manifest = desired !== '' && podChanges(current, desired).length > 0 ? desired : undefined;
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
    for (const { pod, manifest } of changed) await restartPod(context, vars, pod, manifest);
  } catch (error) {
    // The failed pod was rolled back and is serving again, so clients need not wait for the next run.
    await returnToService(context, vars).catch(() => {});
    throw error;
  }
  await returnToService(context, vars);
}

/** `manifest` is undefined if only the pod's files were restored. */
async function restartPod(context: Context, vars: ClusterSettings, pod: StaticPod, manifest?: string): Promise<void> {
  const { host, ensure } = context;
  const api = hostApiServer(host, vars);
  const healthCheck = staticPodHealthCheck(pod, api);
  const files = findFileSet(vars, pod);
  try {
    await ensure(
      manifest === undefined
        ? files && reloadedPod(pod, files, healthCheck)
        : [files && fileSetResources(files), staticPod(pod, manifest, healthCheck)],
      waitForApiServer(host.name, api),
    );
  } catch (error) {
    if (files !== undefined) await ensure(discardedFiles(pod, files)).catch(() => {});
    throw error;
  }
  if (pod === 'etcd') await ensure(waitForStackedEtcd(host, controlPlaneTarget(context, vars)));
}
