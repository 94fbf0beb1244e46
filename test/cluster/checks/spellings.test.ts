import * as fc from 'fast-check';
import { assert, describe, expect, test } from 'vitest';
import { isSameValue, parseAddress, parseInteger, parsePortRange } from '../../../cluster/core/values.ts';
import { roleVars } from '../../../cluster/role-vars.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { loadFixture, loadProblems } from '../../support/inventory.ts';
import { appendVars } from './invalid-case.ts';
import { type Layers, verdicts } from './verdicts.ts';

const yes = ['1', 't', 'T', 'true', 'True', 'TRUE'];
const no = ['0', 'f', 'F', 'false', 'False', 'FALSE'];

const args = (component: string) => (text: string) => `kubeadm: { ${component}ExtraArgs: { ${text} } }`;
const [api, manager, scheduler, etcd, kubelet] = ['apiServer', 'controllerManager', 'scheduler', 'etcd', 'kubelet'].map(
  args,
);
assert(api && manager && scheduler && etcd && kubelet);
const field = (text: string): string => `kubeadm: { kubelet: { ${text} } }`;
const proxy = (text: string): string => `kubeadm: { kubeProxy: { ${text} } }`;
const flannel = 'network: { plugin: flannel }';
const oidc = 'security: { oidc: [{ issuer: "https://id.test", audiences: [a] }] }';
const version = (minor: string): string => `versions: { kubernetes: ${minor} }`;
const apiFile = (flag: string, content: string): string =>
  `componentFiles: { apiServer: { a: { flag: ${flag}, content: "${content}" } } }`;
const router = (flags: string, more = ''): string =>
  `network: { plugin: kube-router, ${more} kubeRouter: { extraArgs: [${flags}] } }`;
const object = (kind: string, spec: string): string =>
  `{ apiVersion: metallb.io/v1beta1, kind: ${kind}, metadata: { name: a }, spec: { ${spec} } }`;
const pool = (addresses: string): string => object('IPAddressPool', `addresses: [${addresses}]`);
const dualStack =
  'cluster: { podSubnet: [10.244.0.0/16, "fd00:1::/56"], serviceSubnet: [172.16.0.0/16, "fd00:2::/112"] }';

/** Returns the verdicts with only the last name of each path. */
const briefly = (layers: Layers | string): readonly string[] =>
  verdicts(typeof layers === 'string' ? { all: layers } : layers)
    // The sample hosts have no IPv6 address, which dual stack needs.
    .filter((verdict) => verdict !== 'error cluster.podSubnet' || !JSON.stringify(layers).includes('fd00:1::'))
    .filter((verdict) => !verdict.includes('versions.'))
    .map((verdict) => verdict.replace(/ .*\.(?=[a-z])/i, ' '));

describe('every spelling of a value has the same verdict', () => {
  test.each<[string, readonly string[], ...string[]]>([
    [api('anonymous-auth: "%"'), no, 'error anonymous-auth'],
    [api('anonymous-auth: "%", allow-privileged: "%", enable-bootstrap-token-auth: "%"'), yes],
    [scheduler('leader-elect: "%"'), yes],
    [scheduler('leader-elect: "%"'), no, 'error leader-elect'],
    [etcd('client-cert-auth: "%"'), yes],
    [etcd('force-new-cluster: "%"'), no],
    [kubelet('register-node: "%", rotate-certificates: "%"'), yes],
    [`${flannel}, ${manager('allocate-node-cidrs: "%"')}`, no, 'error allocate-node-cidrs'],
    [`cluster: { podSubnet: 10.244.0.0/22 }, ${manager('allocate-node-cidrs: "%"')}`, no],
    [`security: { encryption: true }, ${api('encryption-provider-config-automatic-reload: "%"')}`, yes],
    [router('--run-service-proxy=%'), yes, 'note extraArgs'],
    [router('--run-service-proxy=%', 'kubeProxy: false,'), no, 'note extraArgs'],
    [
      `addons: { metrics-server: { values: { args: [--kubelet-insecure-tls=%] } } }, ${field('serverTLSBootstrap: false')}`,
      yes,
    ],
    // Integers.
    [scheduler('secure-port: "%"'), ['10259', '+10259', '0x2813', '024023', '10_259']],
    [api('secure-port: "%"'), ['6443', '0x192b'], 'note secure-port'],
    [api('audit-log-maxage: "%"'), ['-1', '-0x1', '-1_0'], 'error audit-log-maxage'],
    [manager('node-cidr-mask-size: "%"'), ['17', '0x11', '021'], 'error podSubnet'],
    [etcd('heartbeat-interval: "%"'), ['500', '5_00', '0x1f4'], 'error heartbeat-interval'],
    [kubelet('image-gc-high-threshold: "%"'), ['80', '0120', '8_0'], 'error image-gc-high-threshold'],
    [kubelet('read-only-port: "%"'), ['10255', '10_255'], 'note read-only-port'],
    [`${dualStack}, sysctl: { net.ipv6.conf.all.disable_ipv6: "%" }`, ['0', '00', '0x0']],
    // Durations, ranges and paths.
    [manager('node-monitor-grace-period: "%"'), ['9s', '9000ms', '0.15m', '0h0m9s'], 'note node-monitor-grace-period'],
    [api('service-node-port-range: "%"'), ['30000-31000', '30000+1000', ' 30000-31000']],
    [api('service-node-port-range: "%"'), ['10000-11000', '10000+1000'], 'error service-node-port-range'],
    [kubelet('pod-manifest-path: "%"'), ['/etc/kubernetes/manifests', '/etc//kubernetes/manifests/']],
    [field('containerRuntimeEndpoint: "%/containerd/containerd.sock"'), ['unix:///run', '/run', 'unix:///var/run']],
    // Addresses.
    [api('bind-address: "%"'), ['::', '::0', '0:0:0:0:0:0:0:0'], 'note bind-address'],
    [kubelet('address: "%"'), ['0.0.0.0', '::', '::ffff:0.0.0.0']],
    [proxy('metricsBindAddress: "%"'), ['0.0.0.0', '::'], 'note metricsBindAddress'],
    [
      'coredns: { upstreams: ["%"] }',
      ['127.0.0.53', '::ffff:127.0.0.53', '[::FFFF:7f00:35]:53', '0::1'],
      'error upstreams',
    ],
    ['coredns: { upstreams: ["%"] }', ['172.16.0.10', '::ffff:172.16.0.10'], 'error upstreams'],
    ['coredns: { upstreams: ["%"] }', ['9.9.9.9', '::ffff:9.9.9.9']],
    ['coredns: { upstreams: [9.9.9.9, "%"] }', ['2620:fe::fe', '[2620:FE::FE]:53'], 'note upstreams'],
    ['coredns: { upstreams: ["%"] }', ['2620:fe::fe', '[2620:FE::FE]:53'], 'error upstreams'],
    ['network: { plugin: none }, coredns: { upstreams: ["%"] }', ['2620:fe::fe'], 'note upstreams'],
    // Lists and feature gates.
    [
      manager('controllers: "*,%"'),
      ['bootstrapsigner,tokencleaner', 'token-cleaner-controller,bootstrap-signer-controller'],
    ],
    [
      manager('controllers: "*,%,tokencleaner"'),
      ['-bootstrapsigner', '-bootstrap-signer-controller,bootstrapsigner'],
      'error controllers',
    ],
    [
      `${flannel}, ${manager('controllers: "*,bootstrapsigner,tokencleaner,%"')}`,
      ['-nodeipam', '-node-ipam-controller'],
      'note controllers',
    ],
    [
      `${version('1.32.3')}, ${oidc}, ${api('feature-gates: "%"')}`,
      ['StructuredAuthenticationConfiguration=F', 'kube:StructuredAuthenticationConfiguration=0', 'AllBeta=false'],
      'error oidc',
    ],
    [
      `${version('1.30.3')}, network: { plugin: none }, ${proxy('mode: nftables, featureGates: { %: true }')}`,
      ['NFTablesProxyMode', 'AllAlpha'],
    ],
    [
      `addons: { metrics-server: true }, ${kubelet('feature-gates: "%=f"')}`,
      ['RotateKubeletServerCertificate', 'AllBeta'],
      'error serverTLSBootstrap',
    ],
    // kube-proxy accepts only lower case.
    [proxy('mode: "%"'), ['IPVS', 'NFTables'], 'error mode'],
  ])('%s', (template, spellings, ...expected) => {
    const results = spellings.map((text) => [text, briefly(template.replaceAll('%', text))]);
    expect(results).toEqual(spellings.map((text) => [text, expected]));
  });

  test('a flag with underscores cannot bypass a check', async () => {
    expect(await loadProblems(appendVars(`${api('anonymous_auth: "false"')}\n`))).toContainEqual(
      expect.stringContaining('is not a flag name'),
    );
  });
});

test.each<[Layers | string, ...string[]]>([
  // A flag, a field or a file.
  [field('readOnlyPort: 10255'), 'note readOnlyPort'],
  ['kubeadm: { kubelet: { readOnlyPort: 10255 }, kubeletExtraArgs: { read-only-port: "0" } }', 'note readOnlyPort'],
  [kubelet('authorization-mode: AlwaysAllow'), 'note authorization-mode'],
  [
    kubelet('authentication-token-webhook: F, enable-server: "0"'),
    'note authentication-token-webhook',
    'note enable-server',
  ],
  [kubelet('healthz-bind-address: 192.168.10.1'), 'note healthz-bind-address'],
  [field('clusterDNS: [169.254.20.10, 172.16.0.10]')],
  [kubelet('cluster-dns: "169.254.20.10,172.16.0.10"')],
  [field('clusterDNS: [169.254.20.10, 9.9.9.9]'), 'note clusterDNS'],
  [kubelet('cluster-dns: "169.254.20.10,9.9.9.9"'), 'note cluster-dns'],
  [apiFile('authentication-config', 'anonymous: { enabled: no }'), 'error content'],
  [apiFile('authentication-config', 'anonymous: { enabled: true, conditions: [{ path: /livez }] }'), 'note content'],
  [apiFile('authentication-config', 'jwt: []')],
  [apiFile('authorization-config', 'authorizers: [{ type: RBAC }]'), 'note content'],
  [apiFile('authorization-config', 'authorizers: [{ type: Node }, { type: RBAC }]')],
  [`security: { profile: cis }, ${api('enable-admission-plugins: AlwaysPullImages')}`],
  [
    `addons: { metrics-server: true }, ${field('serverTLSBootstrap: false, tlsPrivateKeyFile: /k')}, componentFiles: { kubelet: { a: { flag: tls-cert-file, content: a } } }`,
  ],
  [proxy('nodePortAddresses: ["fd00::/64"]'), 'note nodePortAddresses'],
  [`${dualStack}, ${proxy('nodePortAddresses: ["fd00::/64"]')}`],
  [
    `${flannel}, kubeadm: { kubeletExtraArgs: { cloud-provider: external }, controllerManagerExtraArgs: { allocate-node-cidrs: F } }`,
    'note allocate-node-cidrs',
  ],
  // A group or one host.
  [{ all: 'addons: { metrics-server: true }', wn02: kubelet('rotate-server-certificates: F') }, 'note metrics-server'],
  [{ all: 'cluster: { endpoint: { port: 6443 } }', mn03: api('permit-port-sharing: F') }, 'error permit-port-sharing'],
  [
    { mn02: api('service-node-port-range: 32767-30000') },
    'error service-node-port-range',
    'note service-node-port-range',
  ],
  // An option, values or objects.
  ['addons: { metallb: { pools: { six: ["fd00::/120"] } } }', 'note six'],
  [`${dualStack}, addons: { metallb: { pools: { six: ["fd00::/120"] } } }`],
  [`addons: { metallb: { objects: [${pool('"FD00::1 - fd00::9"')}] } }`, 'note addresses'],
  [`addons: { metallb: true, own: { objects: [${pool('192.168.10.200/29')}] } }`],
  [`addons: { metallb: true, own: { state: absent, objects: [${pool('192.168.10.200/29')}] } }`, 'note metallb'],
  [`addons: { own: { objects: [${pool('192.168.10.3/30')}] } }`, 'note addresses.0'],
  [`addons: { metallb: { objects: [${pool('10.9.0.0/28')}, ${object('L2Advertisement', '')}] } }`, 'note addresses.0'],
  [
    `${dualStack}, addons: { metallb: { objects: [${pool('"fd00::/120"')}, ${object('BGPAdvertisement', '')}] } }`,
    'error objects.1',
  ],
  [`addons: { metallb: { objects: [${object('BGPPeer', 'keepaliveTime: 0m')}] } }`],
  ['addons: { traefik: { version: 39.0.0, values: { service: { type: NodePort } } } }'],
  ['addons: { traefik: { values: { service: { type: NodePort } } } }', 'note traefik'],
])('every place of a setting is read: %j', (layers, ...expected) => {
  expect(briefly(layers)).toEqual(expected);
});

async function derive(vars: string) {
  const loaded = await loadFixture({ files: { 'all.yaml': `${version('1.34.3')}\n${vars}\n` } });
  const builders = roleVars(createCluster(loaded, ['etcd']).group);
  const [host] = loaded.hosts;
  assert(host);
  return {
    modules: builders.sysctl(host).modules,
    sysctls: builders.sysctl(host).settings,
    preflight: builders.preflight(host),
    swap: builders.swap(host),
    upgrade: builders.upgradePreflight(host),
    kubeadm: builders.kubeadmJoin(host),
    firewall: builders.firewalld(host),
  };
}

const port = (what: string) => expect.arrayContaining([expect.objectContaining({ what })]);
const ipvs = proxy('mode: ipvs');

test.each<[string, object]>([
  [kubelet('protect-kernel-defaults: T'), { sysctls: { 'kernel.panic': 10 } }],
  [kubelet('fail-cgroupv1: "True"'), { preflight: { requirements: { failCgroupV1: true } } }],
  [kubelet('fail-cgroupv1: "0"'), { upgrade: { kubelet: { failCgroupV1: false } } }],
  [kubelet('fail-swap-on: F'), { swap: { keep: true } }],
  [api('service-node-port-range: 30000+99'), { firewall: { ports: port('30000-30099/tcp') } }],
  ['network: { plugin: none }', { preflight: { requirements: { calico: undefined } } }],
  ['containerd: { extra: "# snapshotter = \'zfs\'" }', { preflight: { requirements: { overlayfs: true } } }],
  ["containerd: { extra: \"a = { 'snapshotter' = 'zfs' }\" }", { preflight: { requirements: { overlayfs: false } } }],
  [
    router('--run-service-proxy, --bgp-port=1179'),
    { modules: expect.arrayContaining(['ip_vs']), firewall: { ports: port('1179/tcp') } },
  ],
  [
    'network: { plugin: cilium, cilium: { values: { extraConfig: { enable-wireguard: "true" } } } }',
    { firewall: { ports: port('51871/udp') } },
  ],
  [
    `${ipvs}\naddons: { metallb: { layer2: false, objects: [${pool('192.168.10.200/29, 192.168.10.11/32')}, ${object('L2Advertisement', '')}] } }`,
    { kubeadm: { kubeProxy: { ipvs: { strictARP: true } } }, firewall: { serviceNetworks: ['192.168.10.200/29'] } },
  ],
])('derives settings from %s', async (vars, expected) => {
  expect(await derive(vars)).toMatchObject(expected);
});

describe('the readers', () => {
  test('read an integer in every base', async () => {
    const spell = (n: number) => [
      `${n}`,
      `0x${n.toString(16)}`,
      `0${n.toString(8)}`,
      `0O${n.toString(8)}`,
      `0b_${n.toString(2)}`,
    ];
    await fc.assert(
      fc.property(fc.integer({ min: 1 }), (n) => {
        for (const text of spell(n)) expect([parseInteger(text), parseInteger(`-${text}`)]).toEqual([n, -n]);
      }),
      { seed: 1 },
    );
  });

  test.each(['', '08', '1__0', '1_', '_1', '0x', '1.0', '1e3', ' 1', '1Gi'])('find no integer in %j', (text) => {
    expect(parseInteger(text)).toBeUndefined();
  });

  test('read an IPv4 address in IPv6 notation', async () => {
    await fc.assert(
      fc.property(fc.ipV4(), (address) => {
        expect(parseAddress(`::FFFF:${address}`)).toBe(address);
      }),
      { seed: 1 },
    );
  });

  test('tell different values apart', () => {
    const values = [
      'true',
      'false',
      '10',
      '010',
      '10s',
      '10m',
      '::',
      '0.0.0.0',
      '10.0.0.0/8',
      '10.0.0.0/9',
      '/a',
      'a',
      'a,b',
      'b,a',
      '',
    ];
    expect(values.flatMap((a) => values.filter((b) => isSameValue(a, b)))).toEqual(values);
    expect(['80', '1-2', '1+2', '1-', 'a'].map(parsePortRange)).toEqual([
      [80, 80],
      [1, 2],
      [1, 3],
      undefined,
      undefined,
    ]);
  });
});
