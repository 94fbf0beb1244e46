import { backendAnnotation } from '../../kube/network/running-plugin.ts';
import { getOwn, networkOfFamily } from '../../lib/internal.ts';
import { type Preset, presetVersion } from '../addons/preset.ts';
import { installAsAddon, portsFor, pullImages, refuseOtherPlugins } from './addon.ts';
import { patchAgent } from './agent.ts';
import { kubeProxyMode } from './kube-proxy.ts';
import type { NetworkPlugin, NetworkVars } from './plugin.ts';

/** Of Documentation/kube-flannel.yml at the tag. */
const checksums = { '0.28.9': 'e875824be2f552b45711dbda91af81b17eb961d00025d914d9fef18fad8f09c0' };

/** The images of those manifests. */
const images = { '0.28.9': ['flannel:v0.28.9', 'flannel-cni-plugin:v1.9.1-flannel3'] };

const daemonSet = 'kube-flannel-ds';

const getBackend = ({ network }: NetworkVars) => network.flannel?.backend ?? 'vxlan';

const backends = {
  vxlan: { ports: ['8472/udp'], module: 'vxlan' },
  'host-gw': { ports: [], module: undefined },
  wireguard: { ports: ['51820/udp', '51821/udp'], module: 'wireguard' },
};

// The manifest, because flannel's chart cannot pass the node's address. flannel would use the interface of the default route.
export const flannelPreset: Preset<NetworkVars> = {
  name: 'flannel',
  versions: { '1.29': '0.28.9' },
  source: ({ version }) => ({
    manifests: [
      {
        url: `https://raw.githubusercontent.com/flannel-io/flannel/v${version}/Documentation/kube-flannel.yml`,
        sha256: getOwn(checksums, version),
      },
    ],
  }),
  patch(objects, { vars }) {
    const { imageRegistry, extraArgs = [] } = vars.network.flannel ?? {};
    const ipv6 = networkOfFamily(vars.cluster.podSubnet, 'IPv6');
    const usesNftables = kubeProxyMode(vars) === 'nftables';
    const selectsInterface = extraArgs.some((arg) => /^--?iface\b/.test(arg));
    return patchAgent(objects, {
      daemonSet,
      image: (image) => (imageRegistry === undefined ? image : `${imageRegistry}/${image.split('/').at(-1)}`),
      args: [selectsInterface ? [] : ['--iface=$(NODE_ADDRESS)'], extraArgs],
      env: [{ name: 'NODE_ADDRESS', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } }],
      // flannel reads its ConfigMap only at startup.
      annotations: { [backendAnnotation]: getBackend(vars), 'konverge/nftables': String(usesNftables) },
      files: {
        'net-conf.json': (upstream) => ({
          ...upstream,
          Network: networkOfFamily(vars.cluster.podSubnet, 'IPv4'),
          ...(ipv6 !== undefined && { EnableIPv6: true, IPv6Network: ipv6 }),
          EnableNFTables: usesNftables,
          Backend: { Type: getBackend(vars) },
        }),
      },
    });
  },
};

function listImages(vars: NetworkVars): readonly string[] {
  const { version, imageRegistry = 'ghcr.io/flannel-io' } = vars.network.flannel ?? {};
  const names = getOwn(images, presetVersion(flannelPreset, { version }, vars.versions.kubernetes)) ?? [];
  return names.map((name) => `${imageRegistry}/${name}`);
}

export const flannel: NetworkPlugin<'flannel'> = {
  name: 'flannel',
  install: installAsAddon('flannel', ({ network: { flannel: settings } }) => ({
    preset: flannelPreset,
    settings: { version: settings?.version, sha256: settings?.sha256 },
  })),
  preflight: refuseOtherPlugins((vars) => ({ plugin: 'flannel', backend: getBackend(vars) })),
  images: { pull: pullImages(listImages) },
  ports: (vars) => [...portsFor('hosts', backends[getBackend(vars)].ports), ...portsFor('itself', ['8081/tcp'])],
  ready: ({ network }) => ({
    namespace: 'kube-flannel',
    workloads: [`daemonset/${daemonSet}`],
    ...(network.flannel?.timeout !== undefined && { timeout: network.flannel.timeout }),
  }),
  needs: (vars) => ({
    kubeProxy: 'required',
    nodeRanges: true,
    tunnelModule: backends[getBackend(vars)].module,
    cniPlugins: ['bridge', 'host-local', 'loopback', 'portmap'],
    cniConfig: '10-flannel.conflist',
    interfaces: ['flannel*', 'cni0'],
  }),
};
