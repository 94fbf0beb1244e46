import type { Values } from '../../../../kube/addons/types.ts';
import { ciliumRelease } from '../../../../kube/network/running-plugin.ts';
import { getOwn, isDualStack, networkOfFamily, omitUndefined } from '../../../../lib/internal.ts';
import { getBundleUrl } from '../../../core/mirrors.ts';
import { usesKubeProxy } from '../../../core/settings.ts';
import { parseBoolean } from '../../../core/values.ts';
import { ciliumVersions } from '../../../core/versions.ts';
import type { Preset } from '../../addons/preset.ts';
import { getEndpoint } from '../../endpoint/schema.ts';
import {
  hasPortmap,
  installAsAddon,
  listUsedNetworks,
  type NetworkPlugin,
  portsFor,
  pullImages,
  refuseOtherPlugins,
} from '../plugin.ts';
import { checkCilium } from './cilium-checks.ts';
import {
  type CiliumVars,
  getAgentOption,
  getCiliumVersion,
  getIpamMode,
  getSwitch,
  getTunnel,
  getValue,
  isOn,
  replacesKubeProxy,
} from './cilium-values.ts';

/** The digests in the index of the chart repository. */
const checksums = {
  '1.17.18': '6a9a929a4bfa7a7cbb1fbb429514dde61fdf70622aac3adfd0bed8a4b09e34e9',
  '1.18.12': '5923f9d9fcb11bc4692ad52353cc791b935d96e09ba0c535c5a8b88ea8a37572',
  '1.19.6': '21c43cf53841f9ab0375047d95aa4c64051ea52bbd2c679416e6408f5f1c9179',
  '1.20.0': 'c5f013912360d1a334f44ef25f36da59ba3414cdb48f466ee12d0c4fdff27883',
};

const namespace = 'kube-system';

/** A copy of an image in a bundle or another registry need not have upstream's digest. */
function imageValues(vars: CiliumVars, name: string): Values {
  const registry = vars.network.cilium?.imageRegistry;
  if (registry !== undefined) return { image: { repository: `${registry}/${name}`, useDigest: false } };
  return getBundleUrl(vars) === undefined ? {} : { image: { useDigest: false } };
}

/** Cilium implements `hostPort` only as part of its kube-proxy replacement: "Portmap (HostPort)" in its manual. */
function chainsPortmap(vars: CiliumVars): boolean {
  const mode = getValue(vars, 'cni.chainingMode');
  if (mode !== undefined) return mode === 'portmap';
  const hasOwnChain = getValue(vars, 'cni.chainingTarget') !== undefined || isOn(vars, 'cni.customConf');
  return hasPortmap(vars) && !replacesKubeProxy(vars) && !hasOwnChain && !isOn(vars, 'hostPort.enabled');
}

/** The destinations that are not masqueraded. In other IPAM modes, pod addresses need not be in the pod subnet. */
function nativeRoutingValues(vars: CiliumVars): Values {
  if (getTunnel(vars) !== undefined || getIpamMode(vars) !== 'kubernetes') return {};
  return omitUndefined({
    ipv4NativeRoutingCIDR: networkOfFamily(vars.cluster.podSubnet, 'IPv4'),
    ipv6NativeRoutingCIDR: networkOfFamily(vars.cluster.podSubnet, 'IPv6'),
  });
}

function buildValues(vars: CiliumVars): Values {
  const { host, port } = getEndpoint(vars.cluster);
  const image = (name: string): Values => imageValues(vars, name);
  return {
    // Use the pod range that Kubernetes gives each Node. Cilium's own pool would be 10.0.0.0/8.
    ipam: { mode: 'kubernetes' },
    ipv6: { enabled: isDualStack(vars.cluster.podSubnet) },
    kubeProxyReplacement: !usesKubeProxy(vars),
    // Without kube-proxy, the Service kubernetes works only once Cilium runs.
    ...(!usesKubeProxy(vars) && { k8sServiceHost: host, k8sServicePort: port }),
    ...nativeRoutingValues(vars),
    // With any chaining, the chart would switch off the transparent DNS proxy, without which IPsec does not start.
    ...(chainsPortmap(vars) && { cni: { chainingMode: 'portmap' }, dnsProxy: { enableTransparentMode: true } }),
    // Otherwise changed values would take effect only at the next restart of each pod.
    rollOutCiliumPods: true,
    ...image('cilium'),
    // Each replica needs its own node.
    operator: { replicas: 1, rollOutPods: true, ...image('operator') },
    envoy: { rollOutPods: true, ...image('cilium-envoy') },
    hubble: {
      relay: image('hubble-relay'),
      ui: { frontend: image('hubble-ui'), backend: image('hubble-ui-backend') },
    },
  };
}

export const ciliumPreset: Preset<CiliumVars> = {
  name: 'cilium',
  namespace,
  versions: ciliumVersions,
  source: ({ version }) => ({
    chart: { repository: 'https://helm.cilium.io', name: 'cilium', version, sha256: getOwn(checksums, version) },
  }),
  values: ({ vars }) => buildValues(vars),
};

/** "Firewall Rules" in Cilium's system requirements: the tunnel, the encryption, the health checks and Hubble. */
function listPeerPorts(vars: CiliumVars): readonly string[] {
  const tunnel = getTunnel(vars);
  const tunnelPort = Number(getValue(vars, 'tunnelPort')) || (tunnel === 'geneve' ? 6081 : 8472);
  const type = isOn(vars, 'encryption.enabled') ? (getValue(vars, 'encryption.type') ?? 'ipsec') : undefined;
  const encryptsWith = (name: string): boolean => parseBoolean(getAgentOption(vars, `enable-${name}`)) ?? type === name;
  return [
    ...(tunnel === undefined ? [] : [`${tunnelPort}/udp`]),
    ...(encryptsWith('wireguard') ? ['51871/udp'] : []),
    // IPsec is IP protocol 50.
    ...(encryptsWith('ipsec') ? ['50'] : []),
    '4240/tcp',
    ...(getSwitch(vars, 'hubble.enabled') === false ? [] : ['4244/tcp']),
  ];
}

/** Only the agent's image is known without rendering the chart, unless the values replace it or need a login for it. */
function listImages(vars: CiliumVars): readonly string[] {
  const { imageRegistry = 'quay.io/cilium' } = vars.network.cilium ?? {};
  if (['image', 'imagePullSecrets'].some((name) => getValue(vars, name) !== undefined)) return [];
  return [`${imageRegistry}/cilium:v${getCiliumVersion(vars)}`];
}

export const cilium: NetworkPlugin<'cilium', CiliumVars> = {
  name: 'cilium',
  install: installAsAddon<CiliumVars>('cilium', ({ network }) => {
    const { version, sha256, values, adopt } = network.cilium ?? {};
    return { preset: ciliumPreset, settings: { release: 'cilium', version, sha256, values, adopt } };
  }),
  preflight: refuseOtherPlugins<CiliumVars>((vars) => ({
    plugin: 'cilium',
    release: ciliumRelease,
    version: getCiliumVersion(vars),
    keepsVersion: vars.network.cilium?.version === undefined,
    ipam: getIpamMode(vars),
  })),
  images: { pull: pullImages(listImages) },
  ports: (vars) => [...portsFor('hosts', listPeerPorts(vars)), ...portsFor('itself', ['9878/tcp', '9879/tcp'])],
  ready: (vars) => ({
    workloads: [
      'daemonset/cilium',
      ...(getValue(vars, 'operator.enabled') === false ? [] : ['deployment/cilium-operator']),
    ],
    ...(vars.network.cilium?.timeout !== undefined && { timeout: vars.network.cilium.timeout }),
  }),
  check: (vars, nodes) => checkCilium(vars, nodes.length, listUsedNetworks(vars, nodes)),
  needs: (vars) => ({
    kubeProxy: 'replaceable',
    nodeRanges: getIpamMode(vars) === 'kubernetes',
    kernel: '5.10',
    tunnelModule: getTunnel(vars),
    cniPlugins: chainsPortmap(vars) ? ['portmap'] : [],
    interfaces: ['cilium_*', 'lxc*'],
  }),
};
