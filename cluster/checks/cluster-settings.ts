import type { Problem } from '../../lib/index.ts';
import { isAtLeast } from '../../lib/internal.ts';
import { firstCalicoWithNftables } from '../network/calico.ts';
import { getPluginNeeds, networkPlugin } from '../network/index.ts';
import { kubeProxyMode, usesKubeProxy } from '../network/kube-proxy.ts';
import type { ClusterVars } from '../schema/index.ts';
import { isControlPlane, isNode } from '../topology.ts';
import { checkCertificates } from './certificates.ts';
import { checkEach } from './check-each.ts';
import { checkCoredns } from './coredns.ts';
import { at, error, note } from './findings.ts';
import { type ClusterCheck, getClusterVars } from './topology.ts';

/** Checks the network plugin, CoreDNS and the certificates. The control-plane nodes configure them for the whole cluster. */
export const checkClusterSettings: ClusterCheck = (hosts) => {
  const cluster = getClusterVars(hosts);
  if (cluster === undefined) return [];
  return [
    ...checkEach(hosts.filter(isControlPlane), (vars) => [
      ...checkPlugin(vars),
      ...checkCoredns(vars),
      ...checkCertificates(vars),
    ]),
    ...checkEach(hosts.filter(isNode), (vars) => checkCniPlugins(vars, cluster)),
  ];
};

function checkPlugin(vars: ClusterVars): readonly Problem[] {
  const { name } = networkPlugin(vars);
  const needs = getPluginNeeds(vars);
  const hasNftables = kubeProxyMode(vars) === 'nftables';
  const calicoHasNftables = isAtLeast(vars.versions.calico, firstCalicoWithNftables);
  return [
    ...at(
      ['network', 'kubeProxy'],
      !usesKubeProxy(vars) &&
        needs.kubeProxy === 'required' &&
        error(
          `${name} does not implement Services without kube-proxy`,
          'remove it, or use network.plugin: cilium or kube-router',
        ),
    ),
    ...at(
      ['kubeadm', 'controllerManagerExtraArgs', 'allocate-node-cidrs'],
      needs.nodeRanges === true &&
        vars.kubeadm.controllerManagerExtraArgs['allocate-node-cidrs'] === 'false' &&
        error(`${name} takes pod addresses from the range of each Node`, 'remove it'),
    ),
    ...at(
      ['calico', 'nftables'],
      name === 'calico' &&
        vars.calico.nftables === true &&
        !(hasNftables && calicoHasNftables) &&
        error(`needs Calico ${firstCalicoWithNftables} and kubeadm.kubeProxy.mode: nftables`, 'remove it'),
    ),
    ...at(
      ['kubeadm', 'kubeProxy', 'mode'],
      name === 'calico' &&
        hasNftables &&
        !calicoHasNftables &&
        note(
          `Calico ${vars.versions.calico} keeps using iptables`,
          `set versions.calico to ${firstCalicoWithNftables} or later`,
        ),
    ),
  ];
}

function checkCniPlugins({ cniPlugins: { plugins } }: ClusterVars, cluster: ClusterVars): readonly Problem[] {
  if (plugins === undefined) return [];
  const missing = (getPluginNeeds(cluster).cniPlugins ?? []).filter((name) => !plugins.includes(name));
  return at(
    ['cniPlugins', 'plugins'],
    missing.length > 0 &&
      error(`lacks ${missing.join(', ')}, which ${networkPlugin(cluster).name} needs`, 'add them, or remove the list'),
  );
}
