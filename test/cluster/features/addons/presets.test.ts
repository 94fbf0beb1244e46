import { expect, test } from 'vitest';
import { listAddons, orderAddons } from '../../../../cluster/features/addons/entries.ts';
import { presets } from '../../../../cluster/features/addons/presets/index.ts';
import { resolveAddon } from '../../../../cluster/features/addons/resolve.ts';
import { addonFields } from '../../../../cluster/features/addons/settings.ts';
import { listHostPorts } from '../../../../cluster/features/firewall/ports.ts';
import { hasKubeletConfig, usesServerTlsBootstrap } from '../../../../cluster/features/kubeadm/kubelet.ts';
import { roleVars } from '../../../../cluster/role-vars.ts';
import { parseKubeObjects } from '../../../../kube/manifests/kube-object.ts';
import { knownMinors } from '../../../../kube/releases/index.ts';
import { isSecret } from '../../../../lib/index.ts';
import { getAtPath } from '../../../../lib/internal.ts';
import { createCluster } from '../../../../lib/inventory/cluster.ts';
import { loadFixture } from '../../../support/inventory.ts';
import { appendVars } from '../../checks/invalid-case.ts';

const sum = 'a'.repeat(64);

async function load(addons: string, more = '') {
  const inventory = await loadFixture({
    ...appendVars(`addons: ${addons}\n${more}\n`),
    env: { TOKEN: 'hunter2hunter2' },
  });
  const worker = inventory.hosts.find(({ name }) => name === 'wn01');
  if (worker === undefined) throw new Error('the fixture has no wn01');
  const { vars } = worker;
  const resolve = (kubernetes = '1.34.3') =>
    listAddons(vars).map((entry) =>
      resolveAddon(entry.name, entry, { ...vars, versions: { ...vars.versions, kubernetes } }, '/project'),
    );
  return { worker, resolve, built: roleVars(createCluster(inventory, ['etcd']).group) };
}

test('the options of the presets have distinct names', () => {
  const names = [addonFields, ...presets.map(({ options }) => options?.shape ?? {})].flatMap(Object.keys);
  expect(names).toEqual([...new Set(names)]);
});

test.each(['metrics-server', 'metallb', 'local-path', 'gateway-api', 'nodelocal-dns', 'argo-cd', 'headlamp'])(
  '%s needs no lock file with any Kubernetes version',
  async (name) => {
    const { resolve } = await load(`{ ${name}: true }`);
    for (const [, { set }] of knownMinors()) expect(resolve(set.kubernetes)[0]?.preset?.checksums).not.toEqual([]);
  },
);

test.each([
  ['true', { crds: { enabled: true } }],
  [`{ version: 1.14.7, sha256: ${sum} }`, { installCRDs: true }],
])('cert-manager: %s needs no lock file, and installs its CRDs', async (settings, values) => {
  expect((await load(`{ cert-manager: ${settings} }`)).resolve()).toMatchObject([{ source: { values } }]);
});

test.each([
  '{ cert-manager: { version: 1.20.3 } }',
  '{ nodelocal-dns: { version: 1.33.0 } }',
  '{ gateway-api: { channel: experimental } }',
  '{ metallb: { version: 0.14.9 } }',
  '{ traefik: true }',
])('%s asks for the lock file', async (addons) => {
  expect((await load(addons)).resolve).toThrow(/not pinned/);
});

test.each([
  ['1.28.0', '1.18.6'],
  ['1.30.14', '1.18.6'],
  ['1.32.0', '1.20.3'],
  ['1.40.0', '1.21.1'],
])('Kubernetes %s gets cert-manager %s', async (kubernetes, version) => {
  const { resolve } = await load(`{ cert-manager: { sha256: ${sum} } }`);
  expect(resolve(kubernetes)).toMatchObject([{ source: { chart: { version: `v${version}`, sha256: sum } } }]);
});

test.each([
  ['chart: charts/a', { chart: { path: '/project/charts/a' }, release: 'app' }],
  [`chart: "https://c.test/a.tgz", sha256: ${sum}`, { chart: { url: 'https://c.test/a.tgz', sha256: sum } }],
  [
    `chart: "oci://c.test/x/a", version: 1.0.0, sha256: ${sum}, login: { user: me, password: !env TOKEN }`,
    { chart: { repository: 'oci://c.test/x', name: 'a', username: 'me' } },
  ],
  [
    `chart: a, repository: "https://c.test", version: v1.0.0, sha256: ${sum}`,
    { chart: { name: 'a', version: 'v1.0.0' } },
  ],
  [
    `manifest: [a.yaml, "https://m.test/b"], sha256: ${sum}`,
    { files: [{ path: '/project/a.yaml' }, { urls: ['https://m.test/b'], sha256: sum }] },
  ],
  [`kustomization: "github.com/o/r//d?ref=v1", sha256: ${sum}`, { from: { url: 'github.com/o/r//d?ref=v1' } }],
])('{ %s } is resolved', async (settings, source) => {
  expect((await load(`{ app: { ${settings} } }`)).resolve()).toMatchObject([{ source }]);
});

test("the operator's values are merged over the preset's, and those from the environment are secret", async () => {
  const { resolve } = await load(
    '{ metrics-server: { values: { image: { tag: x }, list: [!env TOKEN] } } }',
    'mirror: aliyun',
  );
  const values = getAtPath(resolve(), [0, 'source', 'values']);
  expect(values).toMatchObject({
    image: { tag: 'x', repository: expect.stringMatching(/google_containers\/metrics-server$/) },
  });
  expect(isSecret(getAtPath(values, ['list', 0]))).toBe(true);
});

test("an entry with its own source is not the preset, even under the preset's name", async () => {
  const { resolve, worker } = await load('{ metrics-server: { chart: mine } }');
  expect(resolve()).toMatchObject([{ namespace: 'metrics-server', preset: undefined }]);
  expect(hasKubeletConfig(worker)).toBe(false);
});

test.each(['argo-cd', 'headlamp', 'traefik'])('%s with its own chart gets nothing from the preset', async (name) => {
  const [addon] = (await load(`{ ${name}: { chart: mine } }`)).resolve();
  expect([addon?.namespace, getAtPath(addon, ['source', 'values'])]).toEqual([name, {}]);
});

test('headlamp gets no ClusterRoleBinding', async () => {
  const addons = (await load('{ headlamp: true }')).resolve();
  expect(addons).toMatchObject([{ source: { values: { clusterRoleBinding: { create: false } } } }]);
});

test.each([
  ['true', '[]', true],
  ['{ version: 1.6.1 }', '[]', true],
  ['false', '[]', false],
  ['{ state: absent }', '[]', false],
  ['{ manifest: crds.yaml }', '[]', false],
  ['{ manifest: crds.yaml }', '[gateway-api]', true],
])('with gateway-api: %s and after: %s, the Gateway provider of traefik is %s', async (gateway, after, enabled) => {
  const [addon] = (await load(`{ traefik: { sha256: ${sum}, after: ${after} }, gateway-api: ${gateway} }`)).resolve();
  expect(addon).toMatchObject({ source: { values: { providers: { kubernetesGateway: { enabled } } } } });
});

const ipvs = 'kubeadm: { kubeProxy: { mode: ipvs, ipvs: { scheduler: lc } } }';

test.each([
  ['{ metrics-server: true }', '', { serverTLSBootstrap: true }],
  ['{ metrics-server: false }', '', {}],
  ['{ metrics-server: { state: absent } }', '', { serverTLSBootstrap: false }],
  [
    '{ metrics-server: { state: absent } }',
    'kubeadm: { kubelet: { serverTLSBootstrap: true } }',
    { serverTLSBootstrap: true },
  ],
  ['{ metrics-server: { values: { args: [--kubelet-insecure-tls] } } }', '', {}],
  ['{ nodelocal-dns: true }', '', {}],
  ['{ nodelocal-dns: true }', ipvs, { clusterDNS: ['169.254.20.10', '172.16.0.10'] }],
  ['{ nodelocal-dns: true }', 'network: { plugin: cilium }', { clusterDNS: ['169.254.20.10', '172.16.0.10'] }],
  ['{ nodelocal-dns: { state: absent } }', ipvs, { clusterDNS: ['172.16.0.10'] }],
])('%s with %j gives every kubelet %j', async (addons, more, fields) => {
  const { worker, built } = await load(addons, more);
  const { kubelet, sharedKubelet } = built.kubeletConfig(worker);
  expect([kubelet, sharedKubelet, built.kubeadmJoin(worker).kubelet]).toEqual([fields, fields, fields]);
  expect(usesServerTlsBootstrap(worker)).toBe(getAtPath(fields, ['serverTLSBootstrap']) === true);
});

test.each([
  [ipvs, ['192.0.2.200/29', '192.0.2.208/32']],
  ['network: { plugin: kube-router, kubeProxy: false }', ['192.0.2.200/29', '192.0.2.208/32']],
  ['network: { plugin: kube-router }', undefined],
])('with %s, the firewall accepts traffic to the pools as %j', async (more, networks) => {
  const { worker, built } = await load('{ metallb: { pools: { a: [192.0.2.200-192.0.2.208] } } }', more);
  expect(built.firewalld(worker).serviceNetworks).toEqual(networks);
});

test('metallb adds strictARP in IPVS mode, and its ports', async () => {
  const { worker, built } = await load('{ metallb: { pools: { a: [192.168.10.5] } } }', ipvs);
  expect(built.kubeadmJoin(worker).kubeProxy).toEqual({ mode: 'ipvs', ipvs: { scheduler: 'lc', strictARP: true } });
  expect(listHostPorts(worker).map(({ what }) => what)).toEqual(expect.arrayContaining(['7946/tcp', '7946/udp']));
});

test.each([
  [true, ['IPAddressPool', 'L2Advertisement']],
  [false, ['IPAddressPool']],
])('metallb with layer2: %s applies %j', async (layer2, kinds) => {
  const [addon] = (await load(`{ metallb: { pools: { a: [192.168.10.5] }, layer2: ${layer2} } }`)).resolve();
  expect(addon?.objects.map(({ kind }) => kind)).toEqual(kinds);
});

test('local-path sets its directory and policy', async () => {
  const [addon] = (
    await load('{ local-path: { path: /data/pv, defaultClass: false, reclaimPolicy: Retain } }')
  ).resolve();
  const objects = ['Namespace', 'StorageClass', 'ConfigMap', 'Role'].map((kind) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name: 'a' },
  }));
  expect(addon?.patch(parseKubeObjects(objects))).toMatchObject([
    { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'privileged' } } },
    { reclaimPolicy: 'Retain', metadata: { annotations: { 'storageclass.kubernetes.io/is-default-class': 'false' } } },
    { data: { 'config.json': expect.stringContaining('"/data/pv"') } },
    objects[3],
  ]);
});

test('presets come first, and after overrides the order', () => {
  const addons = {
    z: { manifest: 'z', after: ['y'] },
    y: { manifest: 'y' },
    'metrics-server': true,
    'cert-manager': { after: ['x'] },
    x: { manifest: 'x' },
  };
  const { ordered } = orderAddons(listAddons({ addons }));
  expect(ordered.map(({ name }) => name)).toEqual(['x', 'cert-manager', 'metrics-server', 'y', 'z']);
});

test.each([
  ['', undefined],
  ['preset: true,', 'chart'],
  ['values: {},', 'chart'],
])('argo-cd with { %s objects } has the source %s', async (fields, type) => {
  const objects = '[{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }]';
  expect((await load(`{ argo-cd: { ${fields} objects: ${objects} } }`)).resolve()[0]?.source?.type).toBe(type);
});
