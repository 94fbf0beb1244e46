// Checks the values of Cilium's chart against each other and the cluster, by the prerequisites in Cilium's manual.

import type { Problem } from '../../../../lib/index.ts';
import { isAtLeast, isDualStack, networkContains, networkOfFamily, parseNetwork } from '../../../../lib/internal.ts';
import { at, error, note } from '../../../core/problems.ts';
import { usesKubeProxy } from '../../../core/settings.ts';
import { isAbsent, listAddons } from '../../addons/entries.ts';
import { listManifests } from '../../addons/settings.ts';
import {
  type CiliumVars,
  getCiliumVersion,
  getIpamMode,
  getSwitch,
  getTunnel,
  getValue,
  isOn,
  replacesKubeProxy,
} from './cilium-values.ts';

/** @param networks - the IPv4 networks that contain a node */
export const checkCilium = (vars: CiliumVars, nodeCount: number, networks: readonly string[]): readonly Problem[] => [
  ...checkReplacement(vars),
  ...checkControllers(vars),
  ...checkMasquerading(vars),
  ...checkRouting(vars, nodeCount, networks),
  ...checkFamilies(vars),
  ...checkPodAddresses(vars, 'IPv4'),
  ...(isDualStack(vars.cluster.podSubnet) ? checkPodAddresses(vars, 'IPv6') : []),
  ...checkMultus(vars),
];

const atValue = (path: string, problem: Problem | false): readonly Problem[] =>
  at(['network', 'cilium', 'values', ...path.split('.')], problem);

const replaceKubeProxy = 'set network.kubeProxy: false';

function checkReplacement(vars: CiliumVars): readonly Problem[] {
  const replaces = replacesKubeProxy(vars);
  const conflict = replaces
    ? note('is true, but kube-proxy runs as well', `remove it, and ${replaceKubeProxy}`)
    : note('is false, as is network.kubeProxy, so Services need a proxy of your own', 'remove one of them');
  return [
    ...atValue('kubeProxyReplacement', replaces === usesKubeProxy(vars) && conflict),
    ...atValue(
      'l2announcements.enabled',
      isOn(vars, 'l2announcements.enabled') &&
        !replaces &&
        note('announces nothing unless Cilium replaces kube-proxy', replaceKubeProxy),
    ),
  ];
}

/** In 1.19, the chart lost `nodePort.enabled`, and eBPF masquerading no longer needs it. */
const isBefore119 = (vars: CiliumVars): boolean => !isAtLeast(getCiliumVersion(vars), '1.19');

/** Without `version`, the cluster may keep an older one than the default. */
const implementsNodePorts = (vars: CiliumVars): boolean =>
  replacesKubeProxy(vars) ||
  (isOn(vars, 'nodePort.enabled') && (isBefore119(vars) || vars.network.cilium?.version === undefined));

function checkControllers(vars: CiliumVars): readonly Problem[] {
  const enabled = ['gatewayAPI.enabled', 'ingressController.enabled'].filter((path) => isOn(vars, path));
  return [
    ...enabled.flatMap((path) => [
      ...atValue(path, !implementsNodePorts(vars) && error('needs Cilium to replace kube-proxy', replaceKubeProxy)),
      ...atValue(
        'l7Proxy',
        getSwitch(vars, 'l7Proxy') === false && error(`is false, but ${path} needs it`, 'remove it'),
      ),
    ]),
    ...atValue(
      'nodePort.enabled',
      isOn(vars, 'nodePort.enabled') &&
        !replacesKubeProxy(vars) &&
        !isBefore119(vars) &&
        note('has no effect in Cilium 1.19 and later', `remove it, and ${replaceKubeProxy}`),
    ),
  ];
}

type Family = 'IPv4' | 'IPv6';

const masquerades = (vars: CiliumVars, family: Family): boolean =>
  getSwitch(vars, `enable${family}Masquerade`) !== false;

function checkMasquerading(vars: CiliumVars): readonly Problem[] {
  if (!isOn(vars, 'bpf.masquerade')) {
    const problem = error('needs eBPF masquerading', 'set bpf.masquerade: true in the same values');
    return atValue('ipMasqAgent.enabled', isOn(vars, 'ipMasqAgent.enabled') && problem);
  }
  const isUsed = masquerades(vars, 'IPv4') || (isDualStack(vars.cluster.podSubnet) && masquerades(vars, 'IPv6'));
  return atValue(
    'bpf.masquerade',
    isUsed &&
      isBefore119(vars) &&
      !implementsNodePorts(vars) &&
      error(
        "needs Cilium's NodePort implementation before Cilium 1.19",
        `${replaceKubeProxy}, or nodePort.enabled: true in the same values`,
      ),
  );
}

function checkRouting(vars: CiliumVars, nodeCount: number, networks: readonly string[]): readonly Problem[] {
  const isDirect = isOn(vars, 'autoDirectNodeRoutes');
  if (getTunnel(vars) !== undefined) {
    const problem = error('cannot be used with a tunnel', 'remove it, or set routingMode: native in the same values');
    return atValue('autoDirectNodeRoutes', isDirect && problem);
  }
  // Only notes, because the routers may know the routes to the pods.
  if (isDirect) {
    return atValue(
      'autoDirectNodeRoutes',
      networks.length > 1 &&
        !isOn(vars, 'directRoutingSkipUnreachable') &&
        note(
          `needs all nodes in one subnet, but they are in ${networks.join(' and ')}`,
          'use a tunnel, or give the routers the routes to the pods and set directRoutingSkipUnreachable: true',
        ),
    );
  }
  return atValue(
    'routingMode',
    nodeCount > 1 &&
      getSwitch(vars, 'autoDirectNodeRoutes') === undefined &&
      !isOn(vars, 'bgpControlPlane.enabled') &&
      note(
        'is native, but nothing creates the routes to the pods of other nodes',
        'set autoDirectNodeRoutes in the same values: true in one subnet, or false if the routers know the routes',
      ),
  );
}

function checkFamilies(vars: CiliumVars): readonly Problem[] {
  const has = (family: Family): boolean => networkOfFamily(vars.cluster.podSubnet, family) !== undefined;
  const check = (family: Family): readonly Problem[] => {
    const path = `${family.toLowerCase()}.enabled`;
    // Pods need IPv4 to reach the API and DNS. A Node can also get its range from an annotation.
    const report = family === 'IPv6' && (has(family) || isOn(vars, 'annotateK8sNode')) ? note : error;
    const problem = has(family)
      ? report(`is false, but cluster.podSubnet has an ${family} network`, 'remove it')
      : getIpamMode(vars) === 'kubernetes' &&
        report(
          `is true, but the Nodes have no ${family} range for pods`,
          `remove it, or add ${family} networks to cluster.podSubnet and cluster.serviceSubnet`,
        );
    return atValue(path, getSwitch(vars, path) === !has(family) && problem);
  };
  return [...check('IPv4'), ...check('IPv6')];
}

function covers(outer: string, inner: string): boolean {
  const { first = '', last = '' } = parseNetwork(inner) ?? {};
  return networkContains(outer, first) && networkContains(outer, last);
}

const defaultPools = { IPv4: '10.0.0.0/8', IPv6: 'fd00::/104' };

function checkPodAddresses(vars: CiliumVars, family: Family): readonly Problem[] {
  const podSubnet = networkOfFamily(vars.cluster.podSubnet, family) ?? '';
  const mode = getIpamMode(vars);
  const poolPath = `ipam.operator.clusterPool${family}PodCIDRList`;
  const pools = [getValue(vars, poolPath) ?? defaultPools[family]]
    .flat()
    .flatMap((entry) => (typeof entry === 'string' ? entry.split(' ') : []));
  const outside = mode === 'cluster-pool' ? pools.filter((pool) => !covers(podSubnet, pool)) : [];
  const nativePath = `${family.toLowerCase()}NativeRoutingCIDR`;
  return [
    ...atValue(
      poolPath,
      outside.length > 0 &&
        note(
          `${outside.join(' and ')} is not within cluster.podSubnet, so the firewall and kube-proxy do not recognize all pods`,
          `before you build the cluster, set it to [${podSubnet}]`,
        ),
    ),
    ...atValue(nativePath, checkNativeNetwork(vars, family, getValue(vars, nativePath), podSubnet)),
  ];
}

function checkNativeNetwork(vars: CiliumVars, family: Family, network: unknown, podSubnet: string): Problem | false {
  if (getTunnel(vars) !== undefined || !masquerades(vars, family) || isOn(vars, 'ipMasqAgent.enabled')) return false;
  const mode = getIpamMode(vars);
  if (mode === 'kubernetes') {
    return (
      typeof network === 'string' &&
      !covers(network, podSubnet) &&
      note(
        `does not contain ${podSubnet}, so traffic between pods is masqueraded`,
        'remove it, or use a larger network',
      )
    );
  }
  return (
    network === undefined &&
    mode === 'cluster-pool' &&
    !isOn(vars, 'nativeRoutingCIDRFromClusterPool') &&
    error('is required for native routing with ipam.mode: cluster-pool', 'set it to a network that contains all pods')
  );
}

function checkMultus(vars: CiliumVars): readonly Problem[] {
  const multus = listAddons(vars).find(
    ({ name, settings }) =>
      !isAbsent({ settings }) &&
      /multus/i.test([name, settings.chart, settings.kustomization, ...listManifests(settings)].join()),
  );
  return atValue(
    'cni.exclusive',
    multus !== undefined &&
      getSwitch(vars, 'cni.exclusive') !== false &&
      note(`is not false, so Cilium disables the CNI configuration of the add-on ${multus.name}`, 'set it to false'),
  );
}
