import { expect, test } from 'vitest';
import { parse } from 'yaml';
import type { Preset } from '../../../../cluster/features/addons/preset.ts';
import { listHostPorts } from '../../../../cluster/features/firewall/ports.ts';
import { getRequirements } from '../../../../cluster/features/host/requirements.ts';
import { requiresKubeProxy } from '../../../../cluster/features/kubeadm/index.ts';
import { ciliumPreset } from '../../../../cluster/features/network/plugins/cilium.ts';
import { flannelPreset } from '../../../../cluster/features/network/plugins/flannel.ts';
import { kubeRouterPreset } from '../../../../cluster/features/network/plugins/kube-router.ts';
import { getPluginNeeds, networkPlugin } from '../../../../cluster/features/network/schema.ts';
import { upgradeTargets } from '../../../../cluster/features/upgrade/index.ts';
import { type ClusterVars, clusterVars } from '../../../../cluster/vars.ts';
import { getAtPath } from '../../../../lib/core/objects.ts';

const varsOf = (text: string) => clusterVars.parse(parse(`{ versions: { kubernetes: 1.34.3 }, ${text} }`));
const worker = (text: string) => ({ name: 'wn01', address: '10.0.0.1', groups: ['workers'], vars: varsOf(text) });
const input = (text: string) => ({ vars: varsOf(text), version: '1.2.3', settings: {} });
const cilium = (values: string): string => `network: { plugin: cilium, cilium: { values: { ${values} } } }`;
const dualStack = 'podSubnet: [10.200.0.0/16, "fd00:1::/56"], serviceSubnet: [10.96.0.0/16, "fd00:2::/112"]';

test.each([
  ['network: { plugin: cilium }', '8472/udp 4240/tcp 4244/tcp', 'vxlan'],
  [cilium('tunnelProtocol: geneve, hubble: { enabled: false }'), '6081/udp 4240/tcp', 'geneve'],
  [cilium('tunnelPort: 4789, encryption: { enabled: true }'), '4789/udp 50 4240/tcp 4244/tcp', 'vxlan'],
  [
    cilium('routingMode: native, encryption: { enabled: true, type: wireguard }'),
    '51871/udp 4240/tcp 4244/tcp',
    undefined,
  ],
  ['network: { plugin: flannel }', '8472/udp', 'vxlan'],
  ['network: { plugin: flannel, flannel: { backend: host-gw } }', '', undefined],
  ['network: { plugin: kube-router }', '179/tcp 4', 'ipip'],
  ['network: { plugin: chart, chart: { chart: mesh, ports: [6081/udp] } }', '6081/udp', undefined],
])('%s needs the ports %s between nodes', (text, ports, module) => {
  const host = worker(text);
  const needed = listHostPorts(host).filter(({ askedBy, owner }) => askedBy === 'hosts' && owner === undefined);
  expect([needed.map(({ what }) => what).join(' '), getPluginNeeds(host.vars).tunnelModule]).toEqual([ports, module]);
});

test.each([
  [
    'network: { plugin: kube-router, kubeProxy: false }, kubeadm: { kubeProxy: { mode: nftables } }',
    'ipset ipvsadm',
    false,
  ],
  ['network: { plugin: kube-router }', 'ipset', true],
  ['kubeadm: { kubeProxy: { mode: nftables } }', 'nftables', false],
  ['network: { plugin: none, kubeProxy: true }', '', true],
])('%s needs the packages %j', (text, packages, isRequired) => {
  const host = worker(text);
  expect([getRequirements(host).packages.join(' '), requiresKubeProxy(host.vars)]).toEqual([packages, isRequired]);
  expect(listHostPorts(host).some(({ owner }) => owner === 'kube-proxy')).toBe(host.vars.network.kubeProxy !== false);
});

test.each<[string, object]>([
  [
    'cilium, cilium: { timeout: 9, values: { operator: { enabled: false } } }',
    { workloads: ['daemonset/cilium'], timeout: 9 },
  ],
  ['flannel, flannel: { timeout: 9 }', { namespace: 'kube-flannel', timeout: 9 }],
  ['kube-router, kubeRouter: { timeout: 9 }', { workloads: ['daemonset/kube-router'], timeout: 9 }],
  ['chart, chart: { chart: mesh, namespace: net, timeout: 9 }', { namespace: 'net', workloads: [], timeout: 9 }],
])('the run waits for plugin %s', (text, expected) => {
  const vars = varsOf(`network: { plugin: ${text} }`);
  expect(networkPlugin(vars).ready(vars)).toMatchObject(expected);
});

const sha256 = `sha256: ${'a'.repeat(64)}`;

test.each([
  ['cilium', 'kube-system/cilium'],
  ['flannel', undefined],
  ['kube-router', undefined],
  ['chart, chart: { chart: charts/mesh/ }', 'kube-system/mesh'],
  ['chart, chart: { chart: . }', 'kube-system/network'],
  [`chart, chart: { chart: "https://files.test/my-mesh-1.2.3-rc.1.tgz?a=b/c", ${sha256} }`, 'kube-system/my-mesh'],
  [`chart, chart: { chart: "oci://r.test/a/mesh", version: 1.0.0, namespace: net, ${sha256} }`, 'net/mesh'],
])('plugin %s is installed without waiting, as the release %s', (text, release) => {
  const host = worker(`network: { plugin: ${text} }`);
  const { install, preflight } = networkPlugin(host.vars);
  expect(install?.prepare(host, [host]).vars).toMatchObject({ addon: { wait: false } });
  expect(getAtPath(preflight?.prepare(host, [host]).vars, ['release'])).toBe(release);
});

test.each([
  'plugin: chart',
  'chart: {}',
  'chart: { chart: mesh, repository: "https://r.test" }',
  'flannel: { extraArgs: [v=2] }',
])('rejects network: { %s }', (text) => {
  expect(() => varsOf(`network: { ${text} }`)).toThrow('network');
});

test.each<[string, object]>([
  [
    'network: { kubeProxy: false }',
    { kubeProxyReplacement: true, k8sServiceHost: 'k8s-api.internal', k8sServicePort: 6443 },
  ],
  [
    'network: { kubeProxy: false }, cluster: { endpoint: { vip: 10.0.0.9 } }',
    { k8sServiceHost: '10.0.0.9', k8sServicePort: 8443 },
  ],
  [
    'network: { kubeProxy: false }, cluster: { endpoint: { host: lb.test } }',
    { k8sServiceHost: 'lb.test', k8sServicePort: 6443 },
  ],
  [`cluster: { ${dualStack} }`, { kubeProxyReplacement: false, ipv6: { enabled: true } }],
  ['mirror: "http://10.0.0.5:8080"', { operator: { image: { useDigest: false } } }],
  ['network: { cilium: { imageRegistry: r.test/c } }', { envoy: { image: { repository: 'r.test/c/cilium-envoy' } } }],
])("Cilium's values follow %s", (text, expected) => {
  expect(ciliumPreset.values?.(input(text))).toMatchObject(expected);
});

const chained = { chainingMode: 'portmap' };

test.each<[string, string, unknown]>([
  [cilium(''), 'cni', chained],
  [cilium(''), 'dnsProxy', { enableTransparentMode: true }],
  ['network: { kubeProxy: false }', 'cni', undefined],
  [cilium('kubeProxyReplacement: "true"'), 'cni', undefined],
  [cilium('cni: { chainingTarget: other }'), 'cni', undefined],
  ['cniPlugins: { plugins: [loopback] }', 'cni', undefined],
  [cilium('routingMode: native'), 'ipv4NativeRoutingCIDR', varsOf('').cluster.podSubnet],
  [`${cilium('routingMode: native')}, cluster: { ${dualStack} }`, 'ipv6NativeRoutingCIDR', 'fd00:1::/56'],
  [cilium('routingMode: native, ipam: { mode: cluster-pool }'), 'ipv4NativeRoutingCIDR', undefined],
  [cilium(''), 'ipv4NativeRoutingCIDR', undefined],
])('with %s, Cilium gets %s: %j', (text, name, expected) => {
  expect(ciliumPreset.values?.(input(text))[name]).toEqual(expected);
});

test.each([
  ['', '1.19.6', true],
  ['version: v1.18.12', '1.18.12', false],
])('with cilium: { %s }, preflight compares the version %s', (settings, version, keepsVersion) => {
  const host = worker(`network: { plugin: cilium, cilium: { ${settings} } }`);
  const { vars } = networkPlugin(host.vars).preflight?.prepare(host, [host]) ?? {};
  expect(vars).toMatchObject({ version, keepsVersion, ipam: 'kubernetes' });
  expect(upgradeTargets(host)).toMatchObject({ cilium: version });
});

/** A stub of an upstream manifest. */
function patched(preset: Preset<ClusterVars>, name: string, text: string) {
  const container = { image: 'up.test/org/agent:v1', args: ['--run-service-proxy=false', '--v=1'] };
  const data = { 'net-conf.json': '{"Kept":1}', 'cni-conf.json': '{"plugins":[{"type":"bridge"}]}' };
  const template = {
    metadata: {},
    spec: { initContainers: [{ image: 'up.test/org/cni:v2' }], containers: [container] },
  };
  const objects = [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data },
    { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name }, spec: { template } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } },
  ];
  const [config, daemonSet] = preset.patch?.(objects, input(text)) ?? [];
  const pod = getAtPath(daemonSet, ['spec', 'template', 'spec']);
  return {
    file: (key: string): unknown => JSON.parse(String(getAtPath(config, ['data', key]))),
    agent: getAtPath(pod, ['containers', 0]),
    installer: getAtPath(pod, ['initContainers', 0]),
  };
}

test("flannel uses both families, nftables, the image mirror and the operator's interface", () => {
  const settings =
    'network: { flannel: { backend: wireguard, imageRegistry: r.test/f, extraArgs: [--iface-regex=eth.*, -v=4] } }';
  const { file, agent, installer } = patched(
    flannelPreset,
    'kube-flannel-ds',
    `${settings}, cluster: { ${dualStack} }, kubeadm: { kubeProxy: { mode: nftables } }`,
  );
  expect(file('net-conf.json')).toEqual({
    Kept: 1,
    Network: '10.200.0.0/16',
    EnableIPv6: true,
    IPv6Network: 'fd00:1::/56',
    EnableNFTables: true,
    Backend: { Type: 'wireguard' },
  });
  expect(agent).toMatchObject({ args: ['--run-service-proxy=false', '--iface-regex=eth.*', '-v=4'] });
  expect(installer).toMatchObject({ image: 'r.test/f/cni:v2' });
  expect(patched(flannelPreset, 'kube-flannel-ds', '').agent).toMatchObject({
    args: expect.arrayContaining(['--iface=$(NODE_ADDRESS)']),
  });
});

test('kube-router gets the Service ranges, and the endpoint if it replaces kube-proxy', () => {
  const ports = 'kubeadm: { apiServerExtraArgs: { service-node-port-range: 20000-22000 } }';
  const { file, agent } = patched(
    kubeRouterPreset,
    'kube-router',
    `network: { kubeProxy: false }, cluster: { ${dualStack} }, ${ports}`,
  );
  expect(agent).toMatchObject({
    args: [
      '--v=1',
      '--run-service-proxy=true',
      '--hairpin-mode=true',
      '--service-cluster-ip-range=10.96.0.0/16',
      '--service-cluster-ip-range=fd00:2::/112',
      '--service-node-port-range=20000-22000',
      '--enable-ipv6=true',
    ],
    env: [{ value: 'k8s-api.internal' }, { value: '6443' }],
  });
  expect(file('cni-conf.json')).toEqual({
    plugins: [
      { type: 'bridge', hairpinMode: true },
      { type: 'portmap', capabilities: { portMappings: true } },
    ],
  });
  expect(patched(kubeRouterPreset, 'kube-router', 'cniPlugins: { plugins: [bridge] }').file('cni-conf.json')).toEqual({
    plugins: [{ type: 'bridge', hairpinMode: true }],
  });
  expect(patched(kubeRouterPreset, 'kube-router', '').agent).toMatchObject({ env: [] });
  expect(() => patched(kubeRouterPreset, 'other', '')).toThrow(expect.objectContaining({ code: 'BadInput' }));
});

test.each([
  [
    'pools: { a: [10.0.0.7-10.0.0.17], b: [10.0.1.0/24] }',
    ['10.0.0.7/32', '10.0.0.8/29', '10.0.0.16/31', '10.0.1.0/24'],
  ],
  ['pools: { a: ["fd00::ffff-fd00::1:ff", "fd01::/64"] }', ['fd00::ffff/128', 'fd00::1:0/120', 'fd01::/64']],
  ['pools: { a: [10.0.0.7] }, state: absent', []],
])('kube-router serves the addresses of metallb: { %s }', (settings, networks) => {
  const text = `network: { kubeProxy: false }, addons: { metallb: { ${settings} } }`;
  const args = JSON.stringify(getAtPath(patched(kubeRouterPreset, 'kube-router', text).agent, ['args']));
  expect(args.match(/(?<=--loadbalancer-ip-range=)[^"]+/g) ?? []).toEqual(networks);
});
