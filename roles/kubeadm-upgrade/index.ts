import { z } from 'zod';
import { dnsOnePerNode, dnsResources } from '../../kube/api/dns-resources.ts';
import { rolledPastDownNodes } from '../../kube/api/stalled-rollout.ts';
import { waitForApiServer, waitForStackedEtcd } from '../../kube/api/waits.ts';
import { hasChainProbe, servedChain } from '../../kube/certificates/authorities.ts';
import { checkHostInGroup, controlPlaneTarget, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { restoreMissingManifests } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { supplyStoredFiles } from '../../kube/control-plane/stored-files.ts';
import { patchesCoredns } from '../../kube/kubeadm/patches.ts';
import { clusterShape, etcdTopology } from '../../kube/kubeadm/settings.ts';
import { clusterVersionsProbe, decideUpgradeStep } from '../../kube/upgrade/versions.ts';
import { type AnyResource, type Context, defineRole, service } from '../../lib/index.ts';
import { outUnlessLost, planned } from '../../lib/internal.ts';
import { prepareEtcdUpgrade, pullIntermediateEtcd, runIntermediateEtcd } from './etcd.ts';
import { upgradedAddons, upgradedControlPlane } from './resources.ts';

const kubeadmUpgradeVars = z.strictObject({
  step: z.enum(['resume', 'pull', 'etcd', 'upgrade']).describe('the step to run; use one play for each, in this order'),
  ...clusterShape,
});

type KubeadmUpgradeVars = z.output<typeof kubeadmUpgradeVars>;

/**
 * Upgrades a control-plane node, except for its kubelet. The `resume` step restarts what an interrupted upgrade left
 * stopped. `pull` and `etcd` take stacked etcd through the patch release that its next minor version requires, and
 * `upgrade` runs kubeadm. Run the last two with `serial: 1`, after installing the new kubeadm and pulling its images.
 */
export const kubeadmUpgrade = defineRole({
  name: 'kubeadm-upgrade',
  vars: kubeadmUpgradeVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  run: (context, vars) => steps[vars.step](context, vars),
});

const steps = {
  resume: resumeControlPlane,
  pull: prepareNode,
  etcd: runIntermediateEtcd,
  upgrade: upgradeControlPlane,
};

/**
 * Recovers from an interrupted run, which may have left a manifest missing, the kubelet stopped or a component starting.
 * Without this, the preflight checks would report a broken cluster.
 */
async function resumeControlPlane(context: Context, vars: KubeadmUpgradeVars): Promise<void> {
  const { host, ensure } = context;
  // A ready API server implies that its etcd member is ready.
  await ensure(
    restoreMissingManifests(vars),
    service('kubelet.service', { running: true }),
    waitForApiServer(host.name, hostApiServer(host, vars)),
  );
}

/** Fetches what the new manifests need, before any node changes. */
async function prepareNode(context: Context, vars: KubeadmUpgradeVars): Promise<void> {
  // The images come first: a bundle finds them in the offline pass, which ends at the first read.
  await pullIntermediateEtcd(context, vars);
  await supplyStoredFiles(context, vars);
}

/** For `--check`: lists a resource that is up to date now, but whose work `kubeadm upgrade` may undo. */
const reapplied = ({ kind, id }: AnyResource): AnyResource =>
  planned(kind, id, [{ path: 'apply again', dependsOn: 'kubeadm upgrade' }]);

/** Takes the node out of the load balancers, upgrades it, waits until it is healthy and puts it back. */
async function upgradeControlPlane(context: Context, vars: KubeadmUpgradeVars): Promise<void> {
  const { host, ensure, read, note } = context;
  const api = hostApiServer(host, vars);

  await ensure(waitForApiServer(host.name, api));
  const running = await read(clusterVersionsProbe(api));
  const isStacked = etcdTopology(vars) === 'stacked';
  const isOutdated = decideUpgradeStep(host.name, vars.version, running) !== undefined;
  // A dry run does not see what kubeadm would undo.
  const isPredicted = context.check && isOutdated;
  if (isOutdated) {
    if (isStacked) {
      await prepareEtcdUpgrade(context, vars, running.configuration);
      await ensure(waitForStackedEtcd(host, controlPlaneTarget(context, vars)));
    }

    await takeOutOfService(context, vars);
    const [upgraded] = await ensure(upgradedControlPlane(host.name, vars, api), waitForApiServer(host.name, api));
    for (const text of outUnlessLost(upgraded) ?? []) note(text);
    if (isStacked) await ensure(waitForStackedEtcd(host, controlPlaneTarget(context, vars)));
  }

  // Unconditional, because an earlier run may have been interrupted before this point.
  const losesChain = isPredicted && (await read(hasChainProbe));
  await ensure(losesChain ? reapplied(servedChain) : servedChain);
  await returnToService(context, vars);

  const [addons] = await ensure(upgradedAddons(host.name, vars, api));
  for (const text of outUnlessLost(addons) ?? []) note(text);
  if (running.nodes.some(({ ready }) => !ready))
    await ensure(
      rolledPastDownNodes({ namespace: 'kube-system', names: ['kube-proxy'], seconds: 300, check: context.check }, api),
    );

  if (patchesCoredns(vars.version)) return;
  const dnsSettings = [
    ...(vars.corednsResources === undefined ? [] : [dnsResources(vars.corednsResources, api)]),
    ...(vars.corednsOnePerNode === true ? [dnsOnePerNode(true, api)] : []),
  ];
  for (const resource of dnsSettings) await ensure(isPredicted ? reapplied(resource) : resource);
}
