import { expect, test } from 'vitest';
import { verdicts } from './verdicts.ts';

const cilium = (values: string, network = '', settings = ''): string =>
  `network: { plugin: cilium, ${network} cilium: { ${settings} values: { ${values} } } }`;
const replaced = 'kubeProxy: false,';
const old = 'version: 1.18.12,';
const twoSubnets = 'cluster: { nodeNetwork: [192.168.10.0/30, 192.168.10.4/30, 192.168.10.128/25] }';
const dualStack =
  'cluster: { podSubnet: [10.244.0.0/16, "fd00:1::/56"], serviceSubnet: [172.16.0.0/16, "fd00:2::/112"] }';
const native = 'routingMode: native, autoDirectNodeRoutes: true';
const pool = 'ipam: { mode: cluster-pool, operator: { clusterPoolIPv4PodCIDRList: [10.244.0.0/17] } }';
const multus = 'addons: { meta: { manifest: multus.yaml } }';
const gateway = 'gatewayAPI: { enabled: true }';
const nodePort = 'nodePort: { enabled: true }';

/** Returns the results for the vars below `prefix`, without the prefix. */
const resultsBelow = (prefix: string, all: string): readonly string[] =>
  verdicts({ all })
    .filter((verdict) => verdict.includes(prefix))
    .map((verdict) => verdict.replace(prefix, ''));

test.each<[string, ...string[]]>([
  [cilium('')],
  [cilium('kubeProxyReplacement: "false"', replaced), 'note kubeProxyReplacement'],
  [cilium('kubeProxyReplacement: true'), 'note kubeProxyReplacement'],
  [cilium('l2announcements: { enabled: true }'), 'note l2announcements.enabled'],
  [cilium(`l2announcements: { enabled: true }, ${gateway}`, replaced)],
  [cilium(gateway), 'error gatewayAPI.enabled'],
  [cilium(`${gateway}, ${nodePort}`, '', old)],
  [cilium(`${gateway}, ${nodePort}`), 'note nodePort.enabled'],
  [cilium(`${gateway}, ${nodePort}`, '', 'version: 1.19.6,'), 'error gatewayAPI.enabled', 'note nodePort.enabled'],
  [cilium('ingressController: { enabled: true }, l7Proxy: false', replaced), 'error l7Proxy'],
  [cilium('bpf: { masquerade: true }', '', old), 'error bpf.masquerade'],
  [cilium('bpf: { masquerade: true }', replaced, old)],
  [cilium('bpf: { masquerade: true }, ipMasqAgent: { enabled: true }')],
  [cilium('ipMasqAgent: { enabled: true }'), 'error ipMasqAgent.enabled'],
  [cilium('autoDirectNodeRoutes: true'), 'error autoDirectNodeRoutes'],
  [cilium(native)],
  [`${cilium(native)}, ${twoSubnets}`, 'note autoDirectNodeRoutes'],
  [`${cilium(`${native}, directRoutingSkipUnreachable: true`)}, ${twoSubnets}`],
  [cilium('routingMode: native'), 'note routingMode'],
  [cilium('routingMode: native, autoDirectNodeRoutes: false')],
  [cilium(`${native}, ipv4NativeRoutingCIDR: 10.244.0.0/17`), 'note ipv4NativeRoutingCIDR'],
  [cilium(`${native}, ipv4NativeRoutingCIDR: 10.0.0.0/8`)],
  [cilium(`${native}, ${pool}`), 'error ipv4NativeRoutingCIDR'],
  [cilium(`${native}, ${pool}, enableIPv4Masquerade: false`)],
  [cilium('ipam: { mode: cluster-pool }'), 'note ipam.operator.clusterPoolIPv4PodCIDRList'],
  [cilium('ipv6: { enabled: true }'), 'error ipv6.enabled'],
  [cilium('ipv6: { enabled: true }, annotateK8sNode: true'), 'note ipv6.enabled'],
  [cilium('autoDirectNodeRoutes: "True"'), 'error autoDirectNodeRoutes'],
  [cilium('extraConfig: { auto-direct-node-routes: "1" }'), 'error autoDirectNodeRoutes'],
  [cilium('autoDirectNodeRoutes: true, extraArgs: [--routing-mode=native]')],
  [cilium(`${gateway}, extraConfig: { enable-node-port: "true" }`, '', old)],
  [cilium('ipMasqAgent: { enabled: true }, extraEnv: [{ name: CILIUM_ENABLE_BPF_MASQUERADE, value: t }]')],
  [cilium(`${native}, ${pool}, extraConfig: { ipv4-native-routing-cidr: 10.0.0.0/8 }`)],
  [cilium('extraArgs: [--kube-proxy-replacement]'), 'note kubeProxyReplacement'],
  [cilium('ipv4: { enabled: false }'), 'error ipv4.enabled'],
  [`${cilium('ipv6: { enabled: false }')}, ${dualStack}`, 'note ipv6.enabled'],
  [`${cilium('ipv6: { enabled: true }')}, ${dualStack}`],
  [`${cilium('')}, ${multus}`, 'note cni.exclusive'],
  [`${cilium('cni: { exclusive: false }')}, ${multus}`],
])('%s', (all, ...expected) => {
  expect(resultsBelow('network.cilium.values.', all)).toEqual(expected);
});

test.each<[string, string, ...string[]]>([
  ['host-gw', ''],
  ['host-gw', twoSubnets, 'note backend'],
  ['vxlan', twoSubnets],
])('flannel with %s and { %s }', (backend, more, ...expected) => {
  const all = `network: { plugin: flannel, flannel: { backend: ${backend} } }, ${more}`;
  expect(resultsBelow('network.flannel.', all)).toEqual(expected);
});

test.each<[string, string, string, ...string[]]>([
  ['BGPPeer', 'holdTime: 9s, enableGracefulRestart: false', ''],
  ['BGPPeer', 'keepaliveTime: 3s', '', 'error 0'],
  ['BGPPeer', 'bfdProfile: fast', '', 'error 0'],
  ['BFDProfile', '', '', 'error 0'],
  ['BFDProfile', '', 'frrk8s: { enabled: true }'],
  ['BGPAdvertisement', '', '', 'error 0'],
  ['BGPAdvertisement', 'ipAddressPools: [six]', '', 'error 0'],
  ['BGPAdvertisement', 'ipAddressPools: [four]', ''],
])('metallb with a %s { %s } and the values { %s }', (kind, spec, values, ...expected) => {
  const object = `{ apiVersion: metallb.io/v1beta1, kind: ${kind}, metadata: { name: a }, spec: { ${spec} } }`;
  const pools = 'pools: { four: [192.0.2.0/28], six: ["2001:db8::/120"] }';
  const all = `addons: { metallb: { ${pools}, objects: [${object}], values: { ${values} } } }`;
  expect(resultsBelow('addons.metallb.objects.', all)).toEqual(expected);
});
