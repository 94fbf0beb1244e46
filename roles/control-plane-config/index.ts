import { z } from 'zod';
import { type Context, defineRole, pkg, refused, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { getAtPath } from '../../lib/internal.ts';
import {
  assertSafeEtcdManifestChange,
  buildInitConfig,
  type ClusterSettings,
  checkHostInGroup,
  clusterShape,
  configMapEntry,
  controlPlaneComponents,
  controlPlaneTarget,
  defineKubectl,
  etcdTopology,
  findHealthyControlPlane,
  hostApiServer,
  listControlPlanes,
  listNodeAddresses,
  type StaticPod,
  waitForApiServer,
  waitForStackedEtcd,
} from '../../lib/kubernetes/internal.ts';
import { returnToService, takeOutOfService } from '../haproxy/out-of-service.ts';
import { assertKubeletsVerifiable } from '../kubelet-serving/trust.ts';
import { assertSafeEncryptionChange } from '../secrets-encryption/node-setup.ts';
import { apiServerCertificate, missingNames } from './certificate.ts';
import { findClusterConfiguration, findImmutableChanges, mergeSettings } from './cluster-configuration.ts';
import { podChanges, staticPod } from './pods.ts';
import { type ControlPlaneState, controlPlaneStateProbe } from './state.ts';

export const controlPlaneConfigVars = z.strictObject({
  ...clusterShape,
  decrypts: z
    .boolean()
    .optional()
    .describe('whether the role secrets-encryption decrypts the Secrets earlier in the run'),
});

/**
 * Applies the flags, volumes and certificate SANs from the vars to a control-plane node, and stores them in
 * kubeadm-config for later joins and upgrades. Skips a host that has not joined yet. Run with `serial: 1`.
 */
export const controlPlaneConfig = defineRole({
  name: 'control-plane-config',
  vars: controlPlaneConfigVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  run: configureControlPlane,
});

async function configureControlPlane(context: Context, vars: z.output<typeof controlPlaneConfigVars>): Promise<void> {
  const { host, inventory, ensure, read } = context;
  const api = hostApiServer(host, vars);
  const pods =
    etcdTopology(vars) === 'stacked' ? (['etcd', ...controlPlaneComponents] as const) : controlPlaneComponents;
  const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
  const machine = { name: host.name, address: host.address };
  const config = buildInitConfig({ settings: vars, machine, controlPlanes });
  const state = await read(controlPlaneStateProbe(pods, config, api));
  if (state === undefined) return;
  const updated = updateStoredConfig(state, config);
  await assertKubeletsVerifiable(context, state.pods.get('kube-apiserver'), api);
  await assertSafeEncryptionChange(context, state.pods.get('kube-apiserver'), vars.decrypts === true);
  const names = [vars.endpoint, vars.vip ?? [], vars.certSANs, host.name, listNodeAddresses(host, vars)].flat();
  if (missingNames(state.certificate, names).length > 0) {
    await ensure(pkg('openssl'), apiServerCertificate(names, config, api));
  }
  await restartChangedPods(context, vars, state);
  if (updated !== state.stored && (await findHealthyControlPlane(context, vars))?.host.name === host.name) {
    if (addonImages(state.stored) !== addonImages(updated)) {
      context.note('CoreDNS and kube-proxy get their new image at the next upgrade');
    }
    await ensure(configMapEntry('kubeadm-config', 'ClusterConfiguration', updated, api));
  }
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
async function restartChangedPods(context: Context, vars: ClusterSettings, { pods }: ControlPlaneState): Promise<void> {
  const changed = [...pods].filter(
    ([, { current, desired }]) => desired !== '' && podChanges(current, desired).length > 0,
  );
  if (changed.length === 0) return;
  const etcd = pods.get('etcd');
  if (etcd !== undefined) await assertSafeEtcdManifestChange(context, vars, etcd);
  await context.ensure(pkg('openssl'));
  await takeOutOfService(context, vars);
  try {
    for (const [pod, { desired }] of changed) await restartPod(context, vars, pod, desired);
  } catch (error) {
    // The failed pod was rolled back and is serving again, so clients need not wait for the next run.
    await returnToService(context, vars).catch(() => {});
    throw error;
  }
  await returnToService(context, vars);
}

async function restartPod(context: Context, vars: ClusterSettings, pod: StaticPod, desired: string): Promise<void> {
  const { host, ensure } = context;
  await ensure(
    staticPod(pod, desired, buildHealthCheck(context, vars, pod)),
    waitForApiServer(host.name, hostApiServer(host, vars)),
  );
  if (pod === 'etcd') await ensure(waitForStackedEtcd(host, controlPlaneTarget(context, vars)));
}

/** Returns a script that exits 0 if the pod is healthy. */
function buildHealthCheck({ host }: Context, vars: ClusterSettings, pod: StaticPod): Script {
  if (pod === 'etcd') {
    return sh`openssl s_client -connect ${`${host.address}:2379`} </dev/null 2>/dev/null | grep -q 'BEGIN CERTIFICATE'`;
  }
  if (pod === 'kube-apiserver') {
    return sh`${defineKubectl(hostApiServer(host, vars))}
k get --raw /readyz`;
  }
  const url = `https://127.0.0.1:${pod === 'kube-scheduler' ? 10259 : 10257}/healthz`;
  return sh`[ "$(curl -ks --noproxy '*' --max-time ${scaledTimeout(3)} ${url})" = ok ]`;
}
