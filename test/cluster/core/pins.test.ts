import { expect, it } from 'vitest';
import { buildNetworkManifestVars } from '../../../cluster/features/network/plugins/manifest.ts';
import {
  bundleSources,
  type ClusterVars,
  pinChart,
  pinFile,
  pinKustomization,
  releaseSources,
} from '../../../entries/cluster.ts';
import { type HostView, type Secret, secret } from '../../../lib/index.ts';
import { baseVars, loadFixture, thrownMessage } from '../../support/inventory.ts';

const sha256 = 'a'.repeat(64);
const bundle = 'http://192.168.10.100:5080';
const custom = `mirror:
  kubernetesPackages: http://m.test/k8s
  imageRepository: m.test/k8s
  calicoImages: m.test/calico
  releases: [http://m.test/github, http://n.test/github]
  calicoManifests: http://m.test/calico
  rewrite:
    https://up.test: http://m.test/up
    https://up.test/special/: http://m.test/special/
    oci://up.test: oci://m.test/up
`;

async function load(more: string): Promise<HostView<ClusterVars>> {
  const [host] = (await loadFixture({ files: { 'all.yaml': baseVars + more } })).hosts;
  if (host === undefined) throw new Error('no host');
  return host;
}

it.each([
  ['https://up.test/a.yaml', ['http://m.test/up/a.yaml']],
  ['https://up.test/special/a.yaml', ['http://m.test/special/a.yaml']],
  ['https://up.test/specialist/a.yaml', ['http://m.test/up/specialist/a.yaml']],
  ['https://up.test.example/a.yaml', ['https://up.test.example/a.yaml']],
  ['https://github.com/o/r/archive/v1.tar.gz', ['https://github.com/o/r/archive/v1.tar.gz']],
  [
    'https://github.com/o/r/releases/download/v1/a',
    ['http://m.test/github/o/r/releases/download/v1/a', 'http://n.test/github/o/r/releases/download/v1/a'],
  ],
])('a custom mirror serves %s from %j', async (url, urls) => {
  expect(pinFile((await load(custom)).vars, { url, sha256 })).toEqual({ urls, sha256 });
});

it("a mirror does not receive upstream's login", async () => {
  const { vars } = await load(custom);
  const app = { name: 'app', version: '1.0.0', sha256 };
  const login = { user: 'a', password: secret('b') };
  expect(pinChart(vars, { ...app, login, repository: 'oci://up.test/charts' })).toEqual({
    ...app,
    repository: 'oci://m.test/up/charts',
  });
  expect(pinChart(vars, { login, sha256, url: 'https://up.test/a.tgz' })).toEqual({
    sha256,
    url: 'http://m.test/up/a.tgz',
  });
  expect(pinChart(vars, { ...app, login, repository: 'oci://other.test' }).login).toBe(login);
});

it('a chart without a login gets that of its registry in containerd.logins', async () => {
  const { vars } = await load(`${custom}containerd: { logins: { m.test: { user: mirror, password: pw } } }\n`);
  const userOf = (repository: string, login?: { user: string; password: Secret<string> }) =>
    pinChart(vars, { repository, name: 'app', version: '1.0.0', sha256, login }).login?.user;
  const own = { user: 'own', password: secret('b') };
  expect([
    userOf('oci://up.test', own),
    userOf('oci://m.test/a'),
    userOf('oci://m.test', own),
    userOf('https://m.test'),
  ]).toEqual(['mirror', 'mirror', 'own', undefined]);
});

it('a bundle serves every kind by its checksum', async () => {
  const { vars } = await load(`mirror: ${bundle}\n`);
  const url = 'https://up.test/a';
  const bundled = { urls: [`${bundle}/pinned/${sha256}`], sha256 };
  const tool = {
    name: 'tool',
    repository: 'o/r',
    file: () => 'tool',
    url: () => url,
    sums: { '1.0.0': { arm64: sha256 } },
  };
  expect(pinFile(vars, { url, sha256 })).toEqual(bundled);
  expect(pinKustomization(vars, { url, sha256 })).toEqual(bundled);
  expect(releaseSources(tool, '1.0.0', vars)).toEqual({ arm64: bundled });
  expect(pinChart(vars, { url, sha256 })).toEqual({ url: `${bundle}/pinned/${sha256}.tgz`, sha256 });
});

it('a network manifest that an older bundle lacks still comes from its URL', async () => {
  const host = await load(
    `mirror: ${bundle}\nnetwork: { plugin: manifest, manifest: { url: http://site.test/a, sha256: ${sha256} } }\n`,
  );
  expect(buildNetworkManifestVars(host)).toMatchObject({
    source: { urls: [`${bundle}/pinned/${sha256}`, 'http://site.test/a'] },
  });
});

it.each([pinFile, pinChart, pinKustomization])(
  '%o refuses a source without a pin, and hides its credentials',
  async (pin) => {
    const { vars } = await load('');
    expect(thrownMessage(() => pin(vars, { url: 'https://u:p@up.test/a' }))).toMatch(
      /^https:\/\/up\.test\/a is not pinned/,
    );
  },
);

it('bundleSources takes mirrors, logins and images from the vars', async () => {
  const host = await load(`${custom}bundle: { images: [quay.io/a/b:1], skipImages: ['*windows*'] }
containerd:
  logins: { docker.io: { user: me, password: pw } }
  registries: { plain.test: { server: 'http://plain.test' } }
`);
  const { mirrorsOf, namesOf, registryOf, ...sources } = bundleSources([host], {});
  expect(sources).toMatchObject({ kubernetes: '1.29.6', extraImages: ['quay.io/a/b:1'], skippedImages: ['*windows*'] });
  expect(namesOf('up.test/a/b:1')).toEqual(['m.test/up/a/b:1', 'up.test/a/b:1']);
  const [upstream, mirrored] = ['https://up.test/a', 'http://m.test/up/a'];
  for (const at of [
    (url: string) => ({ url }),
    (url: string) => ({ chart: { url } }),
    (url: string) => ({ kustomization: url }),
  ]) {
    expect(mirrorsOf?.(at(upstream))).toEqual([at(mirrored), at(upstream)]);
  }
  expect(['docker.io', 'plain.test', 'other.test'].map((name) => registryOf?.(name))).toMatchObject([
    { login: { user: 'me' }, isInsecure: false },
    { login: undefined, isInsecure: true },
    undefined,
  ]);
});
