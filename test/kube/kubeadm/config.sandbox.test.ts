import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { buildInitConfig, buildJoinConfig, caCertHash } from '../../../kube/kubeadm/config.ts';
import { clusterSettings, controlPlanes } from '../../support/cluster-settings.ts';

type Plain = Record<string, unknown>;
const documents = (text: string): Plain[] => parseAllDocuments(text).map((item): Plain => item.toJS());
const machine = controlPlanes[1];
const init = (version: string, overrides: Parameters<typeof clusterSettings>[0] = {}) =>
  documents(buildInitConfig({ settings: clusterSettings({ version, ...overrides }), machine, controlPlanes }));
const joinInput = { machine, token: 'tokeni.0123456789abcdef', caCertHash: 'sha256:00' };
const join = (version: string, certificateKey?: string) =>
  documents(
    buildJoinConfig({
      ...joinInput,
      settings: clusterSettings({ version }),
      ...(certificateKey === undefined ? {} : { certificateKey }),
    }),
  )[0];

test.each([
  ['1.29.6', 'v1beta3'],
  ['1.30.4', 'v1beta3'],
  ['1.31.0', 'v1beta4'],
  ['1.34.1', 'v1beta4'],
])('kubeadm %s reads %s', (version, api) => {
  expect(init(version).map((item) => [item['apiVersion'], item['kind']])).toEqual([
    [`kubeadm.k8s.io/${api}`, 'InitConfiguration'],
    [`kubeadm.k8s.io/${api}`, 'ClusterConfiguration'],
    ['kubelet.config.k8s.io/v1beta1', 'KubeletConfiguration'],
    ['kubeproxy.config.k8s.io/v1alpha1', 'KubeProxyConfiguration'],
  ]);
  expect(join(version)).toMatchObject({ apiVersion: `kubeadm.k8s.io/${api}`, kind: 'JoinConfiguration' });
});

test.each(['1.29.6', '1.33.0'])('the init configuration has the required fields (%s)', (version) => {
  const [first, cluster, kubelet, proxy] = init(version, { kubeProxy: { conntrack: { maxPerCore: 0 } } });
  expect(first).toMatchObject({
    localAPIEndpoint: { advertiseAddress: '10.0.0.22', bindPort: 6443 },
    nodeRegistration: { name: 'mn02', criSocket: 'unix:///run/containerd/containerd.sock' },
  });
  expect(first).not.toHaveProperty('nodeRegistration.taints');
  expect(first).not.toHaveProperty('bootstrapTokens');
  expect(cluster).toMatchObject({
    kubernetesVersion: `v${version}`,
    controlPlaneEndpoint: 'k8s-api.example:8443',
    imageRepository: 'registry.k8s.io',
    networking: { podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/12', dnsDomain: 'cluster.local' },
    apiServer: {
      certSANs: ['k8s-api.example', '10.0.0.240', 'mn01', '10.0.0.11', 'mn02', '10.0.0.22', 'mn03', '10.0.0.33'],
    },
    etcd: { local: { dataDir: '/var/lib/etcd' } },
  });
  expect(kubelet).toMatchObject({ cgroupDriver: 'systemd' });
  expect(proxy).toMatchObject({ conntrack: { maxPerCore: 0 } });
});

test.each(['1.29.6', '1.33.0'])('external etcd replaces the local etcd section (%s)', (version) => {
  const external = {
    endpoints: ['https://10.0.0.51:2379', 'https://10.0.0.52:2379'],
    caFile: '/etc/kubernetes/etcd-client/ca.crt',
    certFile: '/etc/kubernetes/etcd-client/client.crt',
    keyFile: '/etc/kubernetes/etcd-client/client.key',
  };
  const [, cluster] = init(version, { etcd: { external, extraArgs: { 'quota-backend-bytes': '1' } } });
  expect(cluster?.['etcd']).toEqual({ external });
});

test('flags are a map until v1beta3, a list since v1beta4', () => {
  const overrides = { kubeletExtraArgs: { 'max-pods': '200' }, apiServer: { extraArgs: { 'audit-log-maxage': '30' } } };
  const [v1beta3, v1beta3Cluster] = init('1.29.6', overrides);
  expect(v1beta3).toMatchObject({
    nodeRegistration: { kubeletExtraArgs: { 'node-ip': '10.0.0.22', 'max-pods': '200' } },
  });
  expect(v1beta3Cluster).toMatchObject({ apiServer: { extraArgs: { 'audit-log-maxage': '30' } } });
  const [v1beta4, v1beta4Cluster] = init('1.31.0', overrides);
  expect(v1beta4).toMatchObject({
    nodeRegistration: {
      kubeletExtraArgs: [
        { name: 'node-ip', value: '10.0.0.22' },
        { name: 'max-pods', value: '200' },
      ],
    },
  });
  expect(v1beta4Cluster).toMatchObject({ apiServer: { extraArgs: [{ name: 'audit-log-maxage', value: '30' }] } });
});

test('timeouts are per section in v1beta3 and under timeouts in v1beta4', () => {
  expect(init('1.20.2', { timeout: 240 })[1]).toMatchObject({ apiServer: { timeoutForControlPlane: '240s' } });
  const [first, cluster] = init('1.31.0', { timeout: 240 });
  expect(first).toMatchObject({ timeouts: { controlPlaneComponentHealthCheck: '240s' } });
  expect(cluster).not.toHaveProperty('apiServer.timeoutForControlPlane');
  expect(join('1.29.6')).toMatchObject({ discovery: { timeout: '300s' } });
  expect(join('1.31.0')).toMatchObject({ timeouts: { discovery: '300s' } });
  expect(join('1.31.0')).not.toHaveProperty('discovery.timeout');
});

test('timeoutMultiplier scales the kubeadm timeouts', () => {
  const slow = { ...machine, timeoutMultiplier: 4 };
  const [first] = documents(
    buildInitConfig({ settings: clusterSettings({ version: '1.31.0' }), machine: slow, controlPlanes }),
  );
  expect(first).toMatchObject({ timeouts: { kubeletHealthCheck: '1200s', kubernetesAPICall: '240s' } });
});

test('an empty taint list is written explicitly', () => {
  expect(init('1.29.6', { taints: [] })[0]).toMatchObject({ nodeRegistration: { taints: [] } });
});

test.each(['1.29.6', '1.33.0'])('only a control-plane join has a certificate key (%s)', (version) => {
  const bootstrapToken = {
    token: 'tokeni.0123456789abcdef',
    apiServerEndpoint: 'k8s-api.example:8443',
    caCertHashes: ['sha256:00'],
  };
  expect(join(version)).toMatchObject({ discovery: { bootstrapToken }, nodeRegistration: { name: 'mn02' } });
  expect(join(version)).not.toHaveProperty('controlPlane');
  expect(join(version, 'k'.repeat(64))).toMatchObject({
    controlPlane: {
      certificateKey: 'k'.repeat(64),
      localAPIEndpoint: { advertiseAddress: '10.0.0.22', bindPort: 6443 },
    },
  });
});

test('strings that YAML 1.1 would convert are quoted', () => {
  const overrides = { apiServer: { extraArgs: { a: 'no', b: '1.30', c: '0644', d: '12:30' } } };
  const text = buildInitConfig({ settings: clusterSettings(overrides), machine, controlPlanes });
  for (const quoted of ['a: "no"', 'b: "1.30"', 'c: "0644"', 'd: "12:30"']) expect(text).toContain(quoted);
  expect(Math.max(...text.split('\n').map((item) => item.length))).toBeLessThan(120);
});

test('the init configuration of a small cluster matches the snapshot', () => {
  const text = buildInitConfig({
    settings: clusterSettings({ version: '1.29.6' }),
    machine,
    controlPlanes,
    token: 'a.b',
  });
  expect(text).toMatchSnapshot();
});

test('invalid settings are rejected', () => {
  expect(() => clusterSettings({ ignorePreflightErrors: ['All'] })).toThrow(/'all' would hide errors/);
  expect(() => clusterSettings({ version: 'v1.29.6' })).toThrow(/must not start with v/);
  expect(() => clusterSettings({ podSubnet: '10.244.0.0' })).toThrow(/podSubnet/);
});

test('caCertHash matches the hash computed with openssl', () => {
  const certificate = execFileSync(
    'openssl',
    ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', '/dev/null', '-subj', '/CN=kubernetes', '-days', '1'],
    { stdio: ['ignore', 'pipe', 'ignore'] },
  );
  const key = execFileSync('openssl', ['x509', '-pubkey', '-noout'], { input: certificate });
  const der = execFileSync('openssl', ['pkey', '-pubin', '-outform', 'der'], { input: key });
  expect(caCertHash(certificate.toString())).toBe(`sha256:${createHash('sha256').update(der).digest('hex')}`);
  expect(() => caCertHash('')).toThrow(/PEM|start line|asn1/i);
});

test.each([
  ['1.37.3', 'systemd'],
  ['1.38.0', undefined],
])('the kubelet of %s gets the cgroupDriver %s', (version, driver) => {
  expect(init(version)[2]?.['cgroupDriver']).toBe(driver);
});
