import { fileComponent, fileComponents } from '../../../../kube/kubeadm/component-files.ts';
import { getNodeMask } from '../../../../kube/kubeadm/node-masks.ts';
import type { Problem } from '../../../../lib/index.ts';
import { parseNetwork, splitNetworks } from '../../../../lib/internal.ts';
import { type ClusterCheck, checkEach } from '../../../core/feature.ts';
import { getKubeletSettings } from '../../../core/kubelet-settings.ts';
import { at, error, note } from '../../../core/problems.ts';
import { allocatesNodeRanges } from '../../../core/settings.ts';
import { getClusterVars, isControlPlane, isEtcdMember, isNode } from '../../../core/topology.ts';
import { toNumber } from '../../../core/values.ts';
import type { ClusterVars } from '../../../vars.ts';
import { checkConfigFiles } from './config-files.ts';
import { checkControlPlane } from './control-plane.ts';
import { checkEtcdFlags, etcdFlags, getStackedVersion } from './etcd.ts';
import { checkFlags, flagsOf } from './flags.ts';
import { checkKubeProxy } from './kube-proxy.ts';
import { checkKubelet } from './kubelet.ts';
import { findReservedFlag } from './reserved-flags.ts';

/** Checks the flags, fields and volumes of each Kubernetes component, on the hosts that configure it. */
export const checkComponents: ClusterCheck = (hosts) => [
  ...checkEach(hosts.filter(isNode), (vars) => [...checkKubelet(vars), ...checkFileFlagNames(vars)]),
  ...checkEach(hosts.filter(isControlPlane), (vars) => [
    ...checkControlPlane(vars),
    ...checkConfigFiles(vars),
    ...checkKubeProxy(vars),
  ]),
  ...checkEach(hosts.filter(isEtcdMember), checkEtcdFlags),
];

/** Checks that the `flag` of each file in `componentFiles` is one that the component has and that can name a file. */
function checkFileFlagNames(vars: ClusterVars): readonly Problem[] {
  return fileComponent.options.flatMap((component) =>
    Object.entries(vars.componentFiles?.[component] ?? {}).flatMap(([name, { flag }]) => {
      if (flag === undefined) return [];
      const path = ['componentFiles', component, name, 'flag'];
      const reason = findReservedFlag(`${component}ExtraArgs`, flag);
      if (reason !== undefined) return at(path, error(`--${flag} cannot be set: ${reason}`, 'remove this file'));
      const program = fileComponents[component];
      const [vocabulary, version] =
        program === 'etcd' ? [etcdFlags, getStackedVersion(vars)] : [flagsOf(program), vars.versions.kubernetes];
      const problems = checkFlags(vocabulary, { path, flags: { [flag]: `/${name}` }, version }, {});
      return problems.map((problem) => ({ ...problem, path }));
    }),
  );
}

const defaultMaxPods = 110;
const path = ['cluster', 'podSubnet'];

/** The size of Calico's address blocks: /26 for IPv4 and /122 for IPv6. */
const blockBits = 6;

const getMaxPods = (vars: ClusterVars): number =>
  Number(getKubeletSettings(vars.kubeadm).get('maxPods')) || defaultMaxPods;

/** Checks that the pod subnet has addresses for as many pods as the kubelets accept. */
export const checkPodCapacity: ClusterCheck = (hosts) => {
  const vars = getClusterVars(hosts);
  if (vars === undefined) return [];
  const nodes = hosts.filter(isNode);
  // Calico assigns addresses from the whole subnet, and ignores the range of each Node.
  if (vars.network.plugin !== 'calico') return checkEach(nodes, (node) => checkNodeRange(node, vars));
  const pods = nodes.reduce((sum, node) => sum + getMaxPods(node.vars), 0);
  return splitNetworks(vars.cluster.podSubnet).flatMap((subnet) => checkCalicoPool(subnet, pods));
};

function checkCalicoPool(subnet: string, pods: number): readonly Problem[] {
  const { prefix = 0, hostBits = 32 } = parseNetwork(subnet) ?? {};
  if (hostBits < blockBits) {
    const fix = `use a /${prefix + hostBits - blockBits} or larger`;
    return at(path, error(`${subnet} is smaller than one address block of Calico`, fix));
  }
  const addresses = 2 ** hostBits;
  const message = `${subnet} has ${addresses} addresses, but maxPods allows ${pods} pods on all nodes together`;
  return at(
    path,
    pods > addresses && note(message, 'lower kubeadm.kubelet.maxPods, or use a larger subnet for a new cluster'),
  );
}

/** Only a note, because some plugins have their own address management. */
function checkNodeRange(node: ClusterVars, { cluster, kubeadm }: ClusterVars): readonly Problem[] {
  const flags = kubeadm.controllerManagerExtraArgs;
  const { flag, value } = getNodeMask(cluster.podSubnet, flags, 'IPv4');
  const mask = toNumber(flags[flag] ?? flags['node-cidr-mask-size-ipv4'] ?? value);
  const addresses = 2 ** (32 - mask) - 2;
  const pods = getMaxPods(node);
  if (!allocatesNodeRanges(flags) || !(pods > addresses)) return [];
  const message = `allows ${pods} pods, but the /${mask} of a Node has ${addresses} addresses`;
  const fix = `lower it, or set a shorter kubeadm.controllerManagerExtraArgs.${flag} for a new cluster`;
  return at(getKubeletSettings(node.kubeadm).pathOf('maxPods'), note(message, fix));
}
