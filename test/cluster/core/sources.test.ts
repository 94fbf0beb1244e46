import { describe, expect, test } from 'vitest';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { resolveMirror } from '../../../cluster/core/mirrors.ts';
import {
  type Artifact,
  artifactSources,
  calicoManifest,
  packageRepositories,
  pauseImage,
  releaseSources,
} from '../../../cluster/core/sources.ts';
import { keepalivedPriority } from '../../../cluster/features/endpoint/index.ts';
import { buildEndpointVars } from '../../../cluster/features/endpoint/modes.ts';
import type { ClusterVars } from '../../../cluster/vars.ts';
import { sums } from '../../../kube/releases/checksums/index.ts';
import type { Release } from '../../../lib/index.ts';
import { loadFixture, thrownMessage } from '../../support/inventory.ts';

async function vars(more = ''): Promise<ClusterVars> {
  const loaded = await loadFixture(more === '' ? {} : { files: { 'control-plane.yaml': more } });
  const [host] = loaded.hosts;
  if (host === undefined) throw new Error('no host');
  return host.vars;
}

const customMirror = `mirror:
  kubernetesPackages: http://m.test/k8s/
  imageRepository: m.test:5000/k8s
  calicoImages: m.test:5000/calico
  releases: [http://one.test, 'https://two.test/github/']
  calicoManifests: http://m.test/calico
  packageMirror: { debian: http://m.test/debian }
`;

describe('artifactSources', () => {
  test.each<readonly [Artifact, string, string]>([
    [
      'containerd',
      'containerd/containerd/releases/download/v1.6.33/containerd-1.6.33-linux-amd64.tar.gz',
      'a0c7daa50386',
    ],
    ['runc', 'opencontainers/runc/releases/download/v1.1.12/runc.amd64', 'aadeef400b8f'],
    [
      'cniPlugins',
      'containernetworking/plugins/releases/download/v1.4.0/cni-plugins-linux-amd64-v1.4.0.tgz',
      'c2485ddb3ffc',
    ],
    ['crictl', 'kubernetes-sigs/cri-tools/releases/download/v1.29.0/crictl-v1.29.0-linux-amd64.tar.gz', 'd16a1ffb3938'],
    ['etcd', 'etcd-io/etcd/releases/download/v3.5.37/etcd-v3.5.37-linux-amd64.tar.gz', '0efac60d0d55'],
    ['nerdctl', 'containerd/nerdctl/releases/download/v1.7.7/nerdctl-1.7.7-linux-amd64.tar.gz', '298bb95aee48'],
  ])('returns the upstream URL and checksum of %s', async (name, path, sum) => {
    const sources = artifactSources(name, await vars());
    expect(sources.amd64?.urls).toEqual([`https://github.com/${path}`]);
    expect(sources.amd64?.sha256.slice(0, 12)).toBe(sum);
    expect(sources.arm64?.urls[0]).toBe(`https://github.com/${path.replaceAll('amd64', 'arm64')}`);
    expect(sources.arm64?.sha256).toMatch(/^[0-9a-f]{64}$/);
  });

  test('uses a checksum from the vars and omits architectures without one', async () => {
    const sum = 'c'.repeat(64);
    const sources = artifactSources(
      'buildkit',
      await vars(`versions: { buildkit: 0.99.0 }\nchecksums: { buildkit-0.99.0: { arm64: ${sum} } }\n`),
    );
    expect(sources).toEqual({
      arm64: {
        urls: ['https://github.com/moby/buildkit/releases/download/v0.99.0/buildkit-v0.99.0.linux-arm64.tar.gz'],
        sha256: sum,
      },
    });
  });

  test('fails without a checksum', async () => {
    const known = await vars();
    const base = { ...known, versions: { ...known.versions, buildkit: '0.1.0' } };
    expect(thrownMessage(() => artifactSources('buildkit', base))).toBe('no sha256 is known for buildkit-0.1.0');
    const other = { ...base, versions: { ...base.versions, calico: '3.1.0' } };
    expect(thrownMessage(() => calicoManifest(other))).toBe('no sha256 is known for calico-typha-3.1.0');
  });

  test('every built-in checksum is a unique sha256', () => {
    const all = Object.values(sums)
      .flatMap((versions) => Object.values(versions))
      .flatMap((checksum) => (typeof checksum === 'string' ? [checksum] : Object.values(checksum)));
    expect(all.length).toBeGreaterThan(250);
    for (const sum of all) expect(sum).toMatch(/^[0-9a-f]{64}$/);
    expect(new Set(all).size).toBe(all.length);
  });
});

describe('calicoManifest', () => {
  test('returns the tagged manifest with or without Typha', async () => {
    expect(calicoManifest(await vars())).toMatchObject({
      urls: ['https://raw.githubusercontent.com/projectcalico/calico/v3.28.0/manifests/calico-typha.yaml'],
      sha256: expect.stringMatching(/^847fe66a/),
    });
    expect(calicoManifest(await vars('calico: { variant: plain }\n'))).toMatchObject({
      urls: ['https://raw.githubusercontent.com/projectcalico/calico/v3.28.0/manifests/calico.yaml'],
      sha256: expect.stringMatching(/^93e7f39c/),
    });
  });
});

describe('mirrors', () => {
  test('upstream uses pkgs.k8s.io and registry.k8s.io', async () => {
    const newest = 'https://pkgs.k8s.io/core:/stable:/v1.37';
    const future = [38, 39, 40, 41, 42, 43].map((minor) => `https://pkgs.k8s.io/core:/stable:/v1.${minor}`);
    expect(packageRepositories(await vars())).toEqual({
      deb: {
        uri: 'https://pkgs.k8s.io/core:/stable:/v1.29/deb/',
        suite: '/',
        components: [],
        key: {
          url: 'https://pkgs.k8s.io/core:/stable:/v1.29/deb/Release.key',
          fallbackUrl: `${newest}/deb/Release.key`,
          extraFallbackUrls: future.map((base) => `${base}/deb/Release.key`),
        },
      },
      rpm: {
        baseurl: 'https://pkgs.k8s.io/core:/stable:/v1.29/rpm/',
        key: {
          url: 'https://pkgs.k8s.io/core:/stable:/v1.29/rpm/repodata/repomd.xml.key',
          fallbackUrl: `${newest}/rpm/repodata/repomd.xml.key`,
          extraFallbackUrls: future.map((base) => `${base}/rpm/repodata/repomd.xml.key`),
        },
      },
    });
    expect(pauseImage(await vars())).toBe('registry.k8s.io/pause:3.9');
    expect(resolveMirror(await vars()).packageMirror).toEqual({});
  });

  test('aliyun replaces the package repositories and the registry', async () => {
    const aliyun = await vars('mirror: aliyun\n');
    expect(packageRepositories(aliyun).rpm.baseurl).toBe(
      'https://mirrors.aliyun.com/kubernetes-new/core/stable/v1.29/rpm/',
    );
    expect(pauseImage(aliyun)).toBe('registry.aliyuncs.com/google_containers/pause:3.9');
    expect(resolveMirror(aliyun).packageMirror.rocky).toBe('https://mirrors.aliyun.com/rockylinux');
  });

  test('a custom mirror drops trailing slashes and keeps the order of its URLs', async () => {
    const custom = await vars(customMirror);
    expect(packageRepositories(custom).deb.uri).toBe('http://m.test/k8s/v1.29/deb/');
    expect(artifactSources('runc', custom).amd64?.urls).toEqual([
      'http://one.test/opencontainers/runc/releases/download/v1.1.12/runc.amd64',
      'https://two.test/github/opencontainers/runc/releases/download/v1.1.12/runc.amd64',
    ]);
    expect(resolveMirror(custom)).toMatchObject({
      calicoImages: 'm.test:5000/calico',
      packageMirror: { debian: 'http://m.test/debian' },
    });
    const one = customMirror.replace(/releases: .*/, 'releases: http://one.test').replace(/ {2}packageMirror.*\n/, '');
    expect(resolveMirror(await vars(one))).toMatchObject({ releases: ['http://one.test'], packageMirror: {} });
  });
});

test('pauseImage fails if the tag is unknown', async () => {
  const base = await vars();
  const pause = (tag: string | undefined) => pauseImage({ ...base, versions: { ...base.versions, pause: tag } });
  expect(pause('4.0')).toBe('registry.k8s.io/pause:4.0');
  expect(thrownMessage(() => pause(undefined))).toContain('is not known');
});

test('the endpoint is the DNS name if set, otherwise the VIP', async () => {
  const { cluster } = await vars();
  expect(buildEndpointVars({ cluster }).endpoint).toBe('192.168.10.240');
  const endpoint = { ...cluster.endpoint, name: 'k8s-api.test' };
  expect(buildEndpointVars({ cluster: { ...cluster, endpoint } })).toMatchObject({
    endpoint: 'k8s-api.test',
    vip: '192.168.10.240',
  });
});

test('keepalived priorities descend in inventory order unless a host sets one', async () => {
  const controlPlanes = (await loadFixture()).hosts.slice(0, 3);
  expect(controlPlanes.map((host) => keepalivedPriority(host, controlPlanes))).toEqual([100, 99, 98]);
  const [custom] = controlPlanes.map((host) => ({
    ...host,
    vars: { ...host.vars, keepalived: { ...host.vars.keepalived, priority: 7 } },
  }));
  expect(custom && keepalivedPriority(custom, controlPlanes)).toBe(7);
});

test('an empty inventory only lacks a control-plane node', () => {
  expect(checkCluster([]).map(({ message }) => message)).toEqual(['there is no control-plane node']);
});

test('releaseSources uses the configured mirror, with checksums from the release or the vars', async () => {
  const helm: Release = {
    name: 'helm',
    repository: 'helm/helm',
    file: (version, arch) => `helm-v${version}-linux-${arch}.tar.gz`,
    sums: { '3.16.2': { amd64: 'a'.repeat(64) } },
  };
  const custom = await vars(`${customMirror}checksums: { helm-3.16.3: { arm64: ${'b'.repeat(64)} } }\n`);
  const url = 'helm/helm/releases/download/v3.16.2/helm-v3.16.2-linux-amd64.tar.gz';
  expect(releaseSources(helm, '3.16.2', custom)).toEqual({
    amd64: { urls: [`http://one.test/${url}`, `https://two.test/github/${url}`], sha256: 'a'.repeat(64) },
  });
  expect(releaseSources(helm, '3.16.3', custom).arm64?.sha256).toBe('b'.repeat(64));
  expect(thrownMessage(() => releaseSources(helm, '3.16.4', custom))).toContain('no sha256 is known for helm-3.16.4');
});
