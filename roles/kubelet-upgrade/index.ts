import { z } from 'zod';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { restartOtherConsumers } from '../../kube/certificates/other-consumers.ts';
import { getHostRole, hostApiServer, listControlPlanes, requireControlPlane } from '../../kube/control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { uncordonedNode } from '../../kube/drain/cordon.ts';
import { kubePackagesVars, nodePackages } from '../../kube/kubeadm/packages.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { removeStoredResolverVia } from '../../kube/kubelet/resolver.ts';
import { adminConf, apiServerCertFile } from '../../kube/paths.ts';
import { listUnhealthyNames } from '../../kube/upgrade/unhealthy-pods.ts';
import { clusterVersionsProbe, kubeletSkewProbe } from '../../kube/upgrade/versions.ts';
import { type Context, defineRole, type RoleContext, refused } from '../../lib/index.ts';
import { isAtLeast, minorVersion } from '../../lib/internal.ts';
import { restartedKubelet, upgradedKubeletConfig, waitForNodeAndSystemPods, waitForStableKubelet } from './kubelet.ts';

const kubeletUpgradeVars = z.strictObject({
  ...kubePackagesVars.omit({ upgrade: true }).shape,
  kubelet: clusterShape.kubelet,
  ignorePreflightErrors: clusterShape.ignorePreflightErrors,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  endpointMode: clusterShape.endpointMode,
});

type KubeletUpgradeVars = z.output<typeof kubeletUpgradeVars>;

/**
 * Upgrades the kubelet and its configuration, waits until the Node is Ready, and uncordons it if konverge cordoned it.
 * All API servers must already run the target version.
 */
export const kubeletUpgrade = defineRole({ name: 'kubelet-upgrade', vars: kubeletUpgradeVars, run: upgradeKubelet });

async function upgradeKubelet(context: RoleContext, vars: KubeletUpgradeVars): Promise<void> {
  const { host, ensure, check } = context;
  const isWorker = getHostRole(host, vars) === 'worker';
  const via = await requireControlPlane(context, vars, 'check the control-plane upgrade play for errors');
  const api = hostApiServer(via.host, vars);
  // In a dry run, all hosts share one list.
  const { nodes, components } = await via.read(check ? clusterVersionsProbe(api) : kubeletSkewProbe(api, host.name));
  const outdated = components.filter((pod) => pod.name === 'kube-apiserver' && pod.version !== vars.version);
  if (outdated.length > 0 && !check) {
    const hosts = outdated.map((pod) => pod.host).join(', ');
    throw refused(`the API server of ${hosts} is not upgraded to ${vars.version} yet`, {
      fix: 'run without --limit, or include the control-plane nodes: a kubelet must not be newer than any API server',
    });
  }
  const currentVersion = nodes.find(({ name }) => name === host.name)?.version;
  if (currentVersion !== vars.version) {
    // A dry run would list this for each worker, although the upgrade of the control plane usually does it.
    if (isWorker && !check) await removeStoredResolverVia(via, vars, api);
    // On a control-plane node, kubeadm-upgrade has already updated the kubelet configuration.
    const configured = isWorker ? [upgradedKubeletConfig(host.name, vars)] : [];
    await ensure(...configured, nodePackages({ ...vars, upgrade: true }));
    await restartKubelet(context, vars, currentVersion ?? '');
  }
  const excused = listUnhealthyNames(host.name);
  if (isWorker) {
    await via.ensure(waitForNodeAndSystemPods(host.name, vars.version, api, false, excused));
  } else {
    await ensure(waitForNodeAndSystemPods(host.name, vars.version, hostApiServer(host, vars), true, excused));
    await returnToService(context, vars);
    // kubeadm has renewed the certificates and kubeconfigs.
    await restartOtherConsumers(
      context,
      check && currentVersion !== vars.version ? [adminConf, apiServerCertFile] : [],
    );
  }
  await via.ensure(uncordonedNode(host.name, api));
}

async function restartKubelet(context: Context, vars: KubeletUpgradeVars, from: string): Promise<void> {
  const { host, inventory, ensure } = context;
  const api = getHostRole(host, vars) === 'worker' ? undefined : hostApiServer(host, vars);
  if (api !== undefined) await takeOutOfService(context, vars);
  if (minorVersion(from) === minorVersion(vars.version)) {
    await ensure(restartedKubelet(host.name, vars.version));
    return;
  }
  // A new minor version gives the static pods new UIDs, and kills the old ones after 2 s. So their clients must move first.
  const canStop = api !== undefined && listControlPlanes(inventory, vars.controlPlaneGroup).length > 1;
  await ensure(restartedKubelet(host.name, vars.version, canStop ? api : undefined));
  // Before 1.31, the hash of a container changed with the kubelet's version, which restarted the network's pods too.
  const keepsContainers = from !== '' && isAtLeast(from, '1.31') && (api === undefined || canStop);
  await ensure(!keepsContainers && waitForStableKubelet(host.name), api && waitForApiServer(host.name, api));
}
