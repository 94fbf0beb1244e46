import { type Context, defineRole, refused } from '../../lib/index.ts';
import {
  clusterVersionsProbe,
  findHealthyControlPlane,
  getHostRole,
  hostApiServer,
  minorOf,
  uncordonedNode,
  waitForApiServer,
} from '../../lib/kubernetes/internal.ts';
import { returnToService, takeOutOfService } from '../haproxy/out-of-service.ts';
import { nodePackages } from '../kube-packages/node-packages.ts';
import { kubeletConfigured, kubeletRuns, kubeletTookOver, nodeCarriesItsPods } from './kubelet.ts';
import { type KubeletUpgradeVars, kubeletUpgradeVars } from './vars.ts';

/**
 * Afterwards the kubelet that runs is of the version, with the configuration that the cluster has for it, its Node is Ready, and
 * takes pods again if it was konverge that stopped it. Every API server is at the version already.
 */
export const kubeletUpgrade = defineRole({ name: 'kubelet-upgrade', vars: kubeletUpgradeVars, run: upgradeKubelet });

async function upgradeKubelet(context: Context, vars: KubeletUpgradeVars): Promise<void> {
  const { host, ensure, check } = context;
  const isWorker = getHostRole(host, vars) === 'worker';
  const via = await findHealthyControlPlane(context, vars);
  if (via === undefined) {
    throw refused('no control plane with a ready API server can be reached', {
      fix: 'a kubelet is upgraded when every control plane has been: look at the play before this one',
    });
  }
  const api = hostApiServer(via.host, vars);
  const { nodes, components } = await via.read(clusterVersionsProbe(api));
  const older = components.filter((each) => each.name === 'kube-apiserver' && each.version !== vars.version);
  if (older.length > 0 && !check) {
    throw refused(`the API server of ${older.map((each) => each.host).join(', ')} is not at ${vars.version} yet`, {
      fix: 'a kubelet must not be newer than any API server: run this without --limit, or with the control planes',
    });
  }
  const before = nodes.find(({ name }) => name === host.name)?.version;
  if (before !== vars.version) {
    // kubeadm has given a control plane its configuration together with all else.
    const configured = isWorker ? [kubeletConfigured(host.name, vars)] : [];
    await ensure(...configured, nodePackages({ ...vars, upgrade: true }));
    // A kubelet of another minor version may start every container anew, the API server's too.
    if (!isWorker) await takeOutOfService(context, vars);
    await ensure(kubeletRuns(host.name, vars.version));
    // Nothing moves to this node, and no other one is drained, while it starts its network anew.
    if (minorOf(before ?? '') !== minorOf(vars.version)) {
      await ensure(
        kubeletTookOver(host.name),
        ...(isWorker ? [] : [waitForApiServer(host.name, hostApiServer(host, vars))]),
      );
    }
  }
  await via.ensure(nodeCarriesItsPods(host.name, vars.version, api));
  if (!isWorker) await returnToService(context, vars.controlPlaneGroup);
  await via.ensure(uncordonedNode(host.name, api));
}

export { kubeletUpgradeVars } from './vars.ts';
