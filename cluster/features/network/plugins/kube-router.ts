import { z } from 'zod';
import type { Port } from '../../../../kube/ports.ts';
import type { Problem } from '../../../../lib/index.ts';
import { getOwn, isDualStack, splitNetworks } from '../../../../lib/internal.ts';
import { at, note } from '../../../core/problems.ts';
import { findNodePortRange, usesKubeProxy } from '../../../core/settings.ts';
import { parseArgs, parseBoolean, parseInteger } from '../../../core/values.ts';
import { listLoadBalancerNetworks } from '../../addons/address-pools.ts';
import { type Preset, presetVersion } from '../../addons/preset.ts';
import { getEndpoint } from '../../endpoint/schema.ts';
import { patchAgent } from '../agent.ts';
import {
  hasPortmap,
  installAsAddon,
  type NetworkPlugin,
  type PluginVars,
  pluginFlags,
  portsFor,
  presetSettings,
  pullImages,
  refuseOtherPlugins,
} from '../plugin.ts';

export const kubeRouterSettings = presetSettings.extend({ extraArgs: pluginFlags });

type KubeRouterVars = PluginVars<{ readonly kubeRouter?: z.output<typeof kubeRouterSettings> | undefined }>;

/** Of daemonset/kubeadm-kuberouter.yaml at the tag. */
const checksums = { '2.11.1': '847b9b7a47c31d8e10149f5b4d94c78ea214d1c1d70df1640744ae21b0b9121a' };

const getFlag = ({ network }: KubeRouterVars, name: string): string | undefined =>
  parseArgs(network.kubeRouter?.extraArgs)[name];

const runsServiceProxy = (vars: KubeRouterVars): boolean =>
  parseBoolean(getFlag(vars, 'run-service-proxy')) ?? !usesKubeProxy(vars);

function checkServiceProxy(vars: KubeRouterVars): readonly Problem[] {
  const problem = usesKubeProxy(vars)
    ? note('runs the service proxy, but kube-proxy runs as well', 'remove that flag, and set network.kubeProxy: false')
    : note('disables the service proxy, so Services need a proxy of your own', 'remove --run-service-proxy');
  return at(['network', 'kubeRouter', 'extraArgs'], runsServiceProxy(vars) === usesKubeProxy(vars) && problem);
}

/** BGP, and IP-in-IP between subnets; its health check, which 0 disables, and the API of GoBGP. */
function listPorts(vars: KubeRouterVars): readonly Port[] {
  const tcpPort = (flag: string, port: number): readonly string[] =>
    [parseInteger(getFlag(vars, flag)) ?? port].filter((chosen) => chosen > 0).map((chosen) => `${chosen}/tcp`);
  return [
    ...portsFor('hosts', [...tcpPort('bgp-port', 179), '4']),
    ...portsFor('itself', [...tcpPort('health-port', 20_244), ...tcpPort('gobgp-admin-port', 50_051)]),
  ];
}

function buildArgs(vars: KubeRouterVars): readonly string[] {
  const nodePorts = findNodePortRange(vars.kubeadm?.apiServerExtraArgs);
  return [
    `--run-service-proxy=${!usesKubeProxy(vars)}`,
    ...(usesKubeProxy(vars) ? [] : ['--hairpin-mode=true']),
    ...splitNetworks(vars.cluster.serviceSubnet).map((network) => `--service-cluster-ip-range=${network}`),
    // Its service proxy ignores load balancer addresses outside these networks.
    ...(usesKubeProxy(vars)
      ? []
      : listLoadBalancerNetworks(vars).map((network) => `--loadbalancer-ip-range=${network}`)),
    ...(nodePorts === undefined ? [] : [`--service-node-port-range=${nodePorts}`]),
    ...(isDualStack(vars.cluster.podSubnet) ? ['--enable-ipv6=true'] : []),
  ];
}

/** Hairpin mode lets a pod reach itself through a Service, and portmap implements `hostPort`. */
function patchCniConfig(config: Readonly<Record<string, unknown>>, vars: KubeRouterVars): object {
  const plugins = z.array(z.looseObject({ type: z.string() })).parse(config['plugins']);
  const addsPortmap = hasPortmap(vars) && !plugins.some(({ type }) => type === 'portmap');
  return {
    ...config,
    plugins: [
      ...plugins.map((plugin) => (plugin.type === 'bridge' ? { ...plugin, hairpinMode: true } : plugin)),
      ...(addsPortmap ? [{ type: 'portmap', capabilities: { portMappings: true } }] : []),
    ],
  };
}

const imageOf = ({ network }: KubeRouterVars, version: string): string =>
  `${network.kubeRouter?.imageRegistry ?? 'docker.io/cloudnativelabs'}/kube-router:v${version}`;

export const kubeRouterPreset: Preset<KubeRouterVars> = {
  name: 'kube-router',
  versions: { '1.29': '2.11.1' },
  source: ({ version }) => ({
    manifests: [
      {
        url: `https://raw.githubusercontent.com/cloudnativelabs/kube-router/v${version}/daemonset/kubeadm-kuberouter.yaml`,
        sha256: getOwn(checksums, version),
      },
    ],
  }),
  patch(objects, { vars, version }) {
    const { extraArgs = [] } = vars.network.kubeRouter ?? {};
    const { host, port } = getEndpoint(vars.cluster);
    const endpoint = [
      { name: 'KUBERNETES_SERVICE_HOST', value: host },
      { name: 'KUBERNETES_SERVICE_PORT', value: String(port) },
    ];
    return patchAgent(objects, {
      daemonSet: 'kube-router',
      // Upstream's manifest names no tag.
      image: () => imageOf(vars, version),
      args: [buildArgs(vars), extraArgs],
      // Without kube-proxy, the Service kubernetes works only once kube-router runs.
      env: usesKubeProxy(vars) ? [] : endpoint,
      files: { 'cni-conf.json': (config) => patchCniConfig(config, vars) },
    });
  },
};

function listImages(vars: KubeRouterVars): readonly string[] {
  const { version } = vars.network.kubeRouter ?? {};
  return [imageOf(vars, presetVersion(kubeRouterPreset, { version }, vars.versions.kubernetes))];
}

export const kubeRouter: NetworkPlugin<'kube-router', KubeRouterVars> = {
  name: 'kube-router',
  install: installAsAddon<KubeRouterVars>('kube-router', ({ network: { kubeRouter: settings } }) => ({
    preset: kubeRouterPreset,
    settings: { version: settings?.version, sha256: settings?.sha256 },
  })),
  preflight: refuseOtherPlugins<KubeRouterVars>(() => ({ plugin: 'kube-router' })),
  images: { pull: pullImages(listImages) },
  ports: listPorts,
  check: checkServiceProxy,
  ready: ({ network }) => ({
    workloads: ['daemonset/kube-router'],
    ...(network.kubeRouter?.timeout !== undefined && { timeout: network.kubeRouter.timeout }),
  }),
  // kube-router itself needs neither package; a reset deletes its sets and virtual services with them.
  needs: (vars) => ({
    kubeProxy: 'replaceable',
    nodeRanges: true,
    ipvs: runsServiceProxy(vars),
    modules: runsServiceProxy(vars) ? ['ip_set', 'ip_vs', 'ip_vs_rr'] : ['ip_set'],
    packages: runsServiceProxy(vars) ? ['ipset', 'ipvsadm'] : ['ipset'],
    tunnelModule: 'ipip',
    cniPlugins: ['bridge', 'host-local', 'loopback', ...(hasPortmap(vars) ? ['portmap'] : [])],
    cniConfig: '10-kuberouter.conflist',
    interfaces: ['kube-bridge', 'kube-dummy-if', 'tun-*'],
  }),
};
