import { z } from 'zod';
import { backendAnnotation, flannelNamespace as namespace } from '../../../../kube/network/running-plugin.ts';
import type { Problem } from '../../../../lib/index.ts';
import { getOwn, networkOfFamily } from '../../../../lib/internal.ts';
import { at, note } from '../../../core/problems.ts';
import { kubeProxyMode } from '../../../core/settings.ts';
import { type Preset, presetVersion } from '../../addons/preset.ts';
import { patchAgent } from '../agent.ts';
import {
  type Addressed,
  installAsAddon,
  listUsedNetworks,
  type NetworkPlugin,
  type PluginVars,
  pluginFlags,
  portsFor,
  presetSettings,
  pullImages,
  refuseOtherPlugins,
} from '../plugin.ts';

export const flannelSettings = presetSettings.extend({
  backend: z
    .enum(['vxlan', 'host-gw', 'wireguard'])
    .optional()
    .describe('how pod traffic crosses nodes; host-gw needs one layer-2 segment; default: vxlan'),
  extraArgs: pluginFlags,
});

type FlannelVars = PluginVars<{ readonly flannel?: z.output<typeof flannelSettings> | undefined }>;

/** Of Documentation/kube-flannel.yml at the tag. */
const checksums = { '0.28.9': 'e875824be2f552b45711dbda91af81b17eb961d00025d914d9fef18fad8f09c0' };

/** The images of those manifests. */
const images = { '0.28.9': ['flannel:v0.28.9', 'flannel-cni-plugin:v1.9.1-flannel3'] };

const daemonSet = 'kube-flannel-ds';

const getBackend = ({ network }: FlannelVars) => network.flannel?.backend ?? 'vxlan';

const backends = {
  vxlan: { ports: ['8472/udp'], module: 'vxlan' },
  'host-gw': { ports: [], module: undefined },
  wireguard: { ports: ['51820/udp', '51821/udp'], module: 'wireguard' },
};

// The manifest, because flannel's chart cannot pass the node's address. flannel would use the interface of the default route.
export const flannelPreset: Preset<FlannelVars> = {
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

function listImages(vars: FlannelVars): readonly string[] {
  const { version, imageRegistry = 'ghcr.io/flannel-io' } = vars.network.flannel ?? {};
  const names = getOwn(images, presetVersion(flannelPreset, { version }, vars.versions.kubernetes)) ?? [];
  return names.map((name) => `${imageRegistry}/${name}`);
}

export const flannel: NetworkPlugin<'flannel', FlannelVars> = {
  name: 'flannel',
  namespace,
  install: installAsAddon<FlannelVars>('flannel', ({ network: { flannel: settings } }) => ({
    preset: flannelPreset,
    settings: { version: settings?.version, sha256: settings?.sha256 },
  })),
  preflight: refuseOtherPlugins<FlannelVars>((vars) => ({ plugin: 'flannel', backend: getBackend(vars) })),
  images: { pull: pullImages(listImages) },
  ports: (vars) => [...portsFor('hosts', backends[getBackend(vars)].ports), ...portsFor('itself', ['8081/tcp'])],
  ready: ({ network }) => ({
    namespace,
    workloads: [`daemonset/${daemonSet}`],
    ...(network.flannel?.timeout !== undefined && { timeout: network.flannel.timeout }),
  }),
  check: checkFlannelBackend,
  needs: (vars) => ({
    kubeProxy: 'required',
    nodeRanges: true,
    tunnelModule: backends[getBackend(vars)].module,
    cniPlugins: ['bridge', 'host-local', 'loopback', 'portmap'],
    cniConfig: '10-flannel.conflist',
    interfaces: ['flannel*', 'cni0'],
  }),
};

/** Only a note, because the listed networks may be parts of one subnet, and `extraArgs` may select another interface. */
function checkFlannelBackend(vars: FlannelVars, nodes: readonly Addressed[]): readonly Problem[] {
  if (vars.network.flannel?.backend !== 'host-gw') return [];
  const used = listUsedNetworks(vars, nodes);
  const message = `host-gw needs all nodes in one subnet, but they are in ${used.join(' and ')}`;
  return at(['network', 'flannel', 'backend'], used.length > 1 && note(message, 'use vxlan or wireguard'));
}
