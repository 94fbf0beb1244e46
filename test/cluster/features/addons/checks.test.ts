import { expect, test } from 'vitest';
import { loadFixture, loadProblems } from '../../../support/inventory.ts';
import { appendVars } from '../../checks/invalid-case.ts';

const sum = 'a'.repeat(64);
const nodePort = 'values: { service: { spec: { type: NodePort } } }';
const pools = (...ranges: readonly string[]): string => `{ metallb: { pools: { a: ${JSON.stringify(ranges)} } } }`;

test.each([
  ['{ metrics-sever: true }', 'addons.metrics-sever', 'metrics-server'],
  ['{ app: {} }', 'addons.app', 'has no chart'],
  ['{ app: { preset: true, manifest: a } }', 'addons.app', 'not a preset'],
  ['{ My_App: { manifest: a } }', 'addons.My_App', 'lower-case'],
  ['{ always: { manifest: a } }', 'addons.always', 'tag'],
  ['{ app: { manfest: a } }', 'addons.app.manfest', 'manifest'],
  ['{ app: { chart: a, manifest: b } }', 'addons.app', 'more than one'],
  ['{ app: { chart: a, repository: "https://r.test" } }', 'addons.app', 'no version'],
  ['{ app: { chart: "oci://r.test/a" } }', 'addons.app', 'no version'],
  ['{ app: { chart: "oci://r.test/a:1.0.0" } }', 'addons.app', 'OCI'],
  ['{ app: { chart: r/a, repository: "https://r.test", version: 1.0.0 } }', 'addons.app', 'only a name'],
  ['{ app: { chart: a, repository: stable, version: 1.0.0 } }', 'addons.app', 'not a URL'],
  ['{ app: { chart: r/a, version: 1.0.0 } }', 'addons.app', 'no repository'],
  ['{ app: { chart: "oci://r.test/a", version: ^1.0.0 } }', 'addons.app.version', 'exact'],
  [`{ app: { chart: ./a, sha256: ${sum} } }`, 'addons.app', 'sha256'],
  [`{ app: { manifest: ["http://m.test/a", "http://m.test/b"], sha256: ${sum} } }`, 'addons.app', 'one URL'],
  ['{ app: { manifest: "ftp://m.test/a" } }', 'addons.app', 'http'],
  ['{ app: { manifest: a, values: { a: 1 } } }', 'addons.app.values', 'chart'],
  ['{ app: { manifest: a, delete: [crds] } }', 'addons.app.delete', 'absent'],
  ['{ app: { manifest: a, after: [bse] }, base: { manifest: b } }', 'addons.app.after', 'base'],
  ['{ app: { manifest: a, after: [base] }, base: { state: absent } }', 'addons.app.after', 'removed'],
  ['{ a: { manifest: a, after: [b] }, b: { manifest: b, after: [a] } }', 'addons.a.after', 'a → b → a'],
  ['{ a: { manifest: a, after: [a] } }', 'addons.a.after', 'a → a'],
  ['{ a: { chart: a }, b: { chart: b, release: a, namespace: a } }', 'addons.b', 'same release'],
  ['{ cert-manager: { layer2: true } }', 'addons.cert-manager.layer2', 'metallb'],
  ['{ metallb: { chart: a, layer2: true } }', 'addons.metallb.layer2', 'preset: true'],
  ['{ local-path: { namespace: a } }', 'addons.local-path.namespace', 'cannot be changed'],
  ['{ nodelocal-dns: { address: 10.244.0.9 } }', 'addons.nodelocal-dns.address', '10.244.0.0/16'],
  ['{ nodelocal-dns: { address: 192.168.10.11 } }', 'addons.nodelocal-dns.address', 'mn01'],
  [pools('192.168.10.9-192.168.10.3'), 'addons.metallb.pools.a', 'range'],
  [pools('192.168.10.90-192.168.10.110'), 'addons.metallb.pools.a', 'wn01'],
  [pools('192.168.10.240/30'), 'addons.metallb.pools.a', 'endpoint'],
  [pools('10.244.3.0/24'), 'addons.metallb.pools.a', 'podSubnet'],
  [pools('172.16.0.5'), 'addons.metallb.pools.a', 'serviceSubnet'],
  [pools('fd00::1-fd00::ff', 'fd00::80/121'), 'addons.metallb.pools.a', 'the pool a'],
  [
    `${pools('192.168.10.5')}\nkubeadm: { kubeProxy: { mode: ipvs, ipvs: { strictARP: false } } }`,
    'addons.metallb',
    'strictARP',
  ],
  [
    '{ metrics-server: true }\nkubeadm: { kubelet: { serverTLSBootstrap: false } }',
    'addons.metrics-server',
    'insecure',
  ],
])('addons: %s is refused at %s', async (addons, path, detail) => {
  const text = (await loadProblems(appendVars(`addons: ${addons}\n`))).join('\n');
  expect(text).toContain(path);
  expect(text).toContain(detail);
});

test('a preset that configures the kubelets must be set for all nodes', async () => {
  const problems = await loadProblems({ files: { 'control-plane.yaml': 'addons: { metrics-server: true }\n' } });
  expect(problems.join('\n')).toContain('is not set for wn01');
});

test.each([
  ['{ metallb: true }', ['no pools']],
  [`{ traefik: { ${nodePort} }, gateway-api: { version: 1.4.1 } }`, ['Gateway API 1.5']],
  [`{ traefik: { ${nodePort} }, gateway-api: { version: 1.6.1 } }`, []],
  ['{ traefik: true }', ['type LoadBalancer']],
  ['{ traefik: true, metallb: { pools: { a: [192.168.10.5] } } }', []],
  [`{ traefik: { ${nodePort} } }`, []],
  [pools('10.9.0.0/28'), ['outside cluster.nodeNetwork']],
  [pools('192.168.10.201 - 192.168.10.239', 'fd00::/120'), []],
  ['{ app: { manifest: a, after: [old] }, old: false, gone: { state: absent, delete: [crds] } }', []],
])('addons: %s is accepted with the notes %j', async (addons, expected) => {
  const { notes } = await loadFixture(appendVars(`addons: ${addons}\n`));
  expect(notes.filter((note) => note.includes('addons'))).toEqual(
    expected.map((text) => expect.stringContaining(text)),
  );
});
