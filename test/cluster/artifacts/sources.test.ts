import { describe, expect, test } from 'vitest';
import { resolveMirror } from '../../../cluster/artifacts/mirrors.ts';
import { type Artifact, artifactSources, calicoManifest, releaseSources } from '../../../cluster/artifacts/sources.ts';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { packageRepositories, pauseImage } from '../../../cluster/kubernetes.ts';
import { endpointOf } from '../../../cluster/role-vars/endpoint.ts';
import { keepalivedPriority } from '../../../cluster/role-vars/priorities.ts';
import type { ClusterVars } from '../../../cluster/schema/index.ts';
import type { Release } from '../../../lib/index.ts';
import { sums } from '../../../releases/checksums/index.ts';
import { loadFixture, thrownMessage } from '../../support/inventory.ts';

async function vars(more = ''): Promise<ClusterVars> {
  const loaded = await loadFixture(more === '' ? {} : { files: { 'control-plane.yaml': more } });
  const [host] = loaded.hosts;
  if (host === undefined) throw new Error('no host');
  return host.vars;
}

const ownMirror = `mirror:
  kubernetesPackages: http://m.test/k8s/
  imageRepository: m.test:5000/k8s
  calicoImages: m.test:5000/calico
  releases: [http://one.test, 'https://two.test/github/']
  calicoManifests: http://m.test/calico
  packageMirror: { debian: http://m.test/debian }
`;

describe('release files, as upstream names them', () => {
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
    ['etcd', 'etcd-io/etcd/releases/download/v3.5.33/etcd-v3.5.33-linux-amd64.tar.gz', '5025b5b24d81'],
    ['nerdctl', 'containerd/nerdctl/releases/download/v1.7.7/nerdctl-1.7.7-linux-amd64.tar.gz', '298bb95aee48'],
  ])('%s', async (name, path, sum) => {
    const found = artifactSources(name, await vars());
    expect(found.amd64?.urls).toEqual([`https://github.com/${path}`]);
    expect(found.amd64?.sha256.slice(0, 12)).toBe(sum);
    expect(found.arm64?.urls[0]).toBe(`https://github.com/${path.replaceAll('amd64', 'arm64')}`);
    expect(found.arm64?.sha256).toMatch(/^[0-9a-f]{64}$/);
  });

  test('vars add a checksum; an architecture without one is absent', async () => {
    const sum = 'c'.repeat(64);
    const found = artifactSources(
      'buildkit',
      await vars(`versions: { buildkit: 0.99.0 }\nchecksums: { buildkit-0.99.0: { arm64: ${sum} } }\n`),
    );
    expect(found).toEqual({
      arm64: {
        urls: ['https://github.com/moby/buildkit/releases/download/v0.99.0/buildkit-v0.99.0.linux-arm64.tar.gz'],
        sha256: sum,
      },
    });
  });

  test('nothing is fetched without a checksum', async () => {
    const known = await vars();
    const base = { ...known, versions: { ...known.versions, buildkit: '0.1.0' } };
    expect(thrownMessage(() => artifactSources('buildkit', base))).toBe('no sha256 is known for buildkit-0.1.0');
    const other = { ...base, versions: { ...base.versions, calico: '3.1.0' } };
    expect(thrownMessage(() => calicoManifest(other))).toBe('no sha256 is known for calico-typha-3.1.0');
  });

  test('the checksums of this release are whole', () => {
    const all = Object.values(sums)
      .flatMap((each) => Object.values(each))
      .flatMap((each) => (typeof each === 'string' ? [each] : Object.values(each)));
    expect(all.length).toBeGreaterThan(250);
    for (const sum of all) expect(sum).toMatch(/^[0-9a-f]{64}$/);
    expect(new Set(all).size).toBe(all.length);
  });
});

describe('the Calico manifest', () => {
  test('of the tag, with or without Typha', async () => {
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
  test('upstream', async () => {
    expect(packageRepositories(await vars())).toEqual({
      deb: {
        uri: 'https://pkgs.k8s.io/core:/stable:/v1.29/deb/',
        suite: '/',
        components: [],
        key: { url: 'https://pkgs.k8s.io/core:/stable:/v1.29/deb/Release.key' },
      },
      rpm: {
        baseurl: 'https://pkgs.k8s.io/core:/stable:/v1.29/rpm/',
        key: { url: 'https://pkgs.k8s.io/core:/stable:/v1.29/rpm/repodata/repomd.xml.key' },
      },
    });
    expect(pauseImage(await vars())).toBe('registry.k8s.io/pause:3.9');
    expect(resolveMirror(await vars()).packageMirror).toEqual({});
  });

  test('aliyun', async () => {
    const aliyun = await vars('mirror: aliyun\n');
    expect(packageRepositories(aliyun).rpm.baseurl).toBe(
      'https://mirrors.aliyun.com/kubernetes-new/core/stable/v1.29/rpm/',
    );
    expect(pauseImage(aliyun)).toBe('registry.aliyuncs.com/google_containers/pause:3.9');
    expect(resolveMirror(aliyun).packageMirror.rocky).toBe('https://mirrors.aliyun.com/rockylinux');
  });

  test('a site of its own: slashes at the end are dropped, several addresses are tried in order', async () => {
    const own = await vars(ownMirror);
    expect(packageRepositories(own).deb.uri).toBe('http://m.test/k8s/v1.29/deb/');
    expect(artifactSources('runc', own).amd64?.urls).toEqual([
      'http://one.test/opencontainers/runc/releases/download/v1.1.12/runc.amd64',
      'https://two.test/github/opencontainers/runc/releases/download/v1.1.12/runc.amd64',
    ]);
    expect(resolveMirror(own)).toMatchObject({
      calicoImages: 'm.test:5000/calico',
      packageMirror: { debian: 'http://m.test/debian' },
    });
    const one = ownMirror.replace(/releases: .*/, 'releases: http://one.test').replace(/ {2}packageMirror.*\n/, '');
    expect(resolveMirror(await vars(one))).toMatchObject({ releases: ['http://one.test'], packageMirror: {} });
  });
});

test('a pause image that is not known is asked for', async () => {
  const base = await vars();
  const pause = (tag: string | undefined) => pauseImage({ ...base, versions: { ...base.versions, pause: tag } });
  expect(pause('4.0')).toBe('registry.k8s.io/pause:4.0');
  expect(thrownMessage(() => pause(undefined))).toContain('is not known');
});

test('the endpoint is the name where there is one', async () => {
  const { cluster } = await vars();
  expect(endpointOf({ cluster }).endpoint).toBe('192.168.10.240');
  const endpoint = { ...cluster.endpoint, name: 'k8s-api.test' };
  expect(endpointOf({ cluster: { ...cluster, endpoint } })).toMatchObject({
    endpoint: 'k8s-api.test',
    vip: '192.168.10.240',
  });
});

test('priorities fall with the place, unless a host has its own', async () => {
  const planes = (await loadFixture()).hosts.slice(0, 3);
  expect(planes.map((host) => keepalivedPriority(host, planes))).toEqual([100, 99, 98]);
  const [own] = planes.map((host) => ({ ...host, vars: { keepalived: { ...host.vars.keepalived, priority: 7 } } }));
  expect(own && keepalivedPriority(own, planes)).toBe(7);
});

test('no hosts, nothing to say but that', () => {
  expect(checkCluster([]).map(({ message }) => message)).toEqual(['there is no control plane']);
});

test('a role with a download of its own: from the mirror of the site, with the sums of its folder or of the vars', async () => {
  const helm: Release = {
    name: 'helm',
    repository: 'helm/helm',
    file: (version, arch) => `helm-v${version}-linux-${arch}.tar.gz`,
    sums: { '3.16.2': { amd64: 'a'.repeat(64) } },
  };
  const own = await vars(`${ownMirror}checksums: { helm-3.16.3: { arm64: ${'b'.repeat(64)} } }\n`);
  const url = 'helm/helm/releases/download/v3.16.2/helm-v3.16.2-linux-amd64.tar.gz';
  expect(releaseSources(helm, '3.16.2', own)).toEqual({
    amd64: { urls: [`http://one.test/${url}`, `https://two.test/github/${url}`], sha256: 'a'.repeat(64) },
  });
  expect(releaseSources(helm, '3.16.3', own).arm64?.sha256).toBe('b'.repeat(64));
  expect(thrownMessage(() => releaseSources(helm, '3.16.4', own))).toContain('no sha256 is known for helm-3.16.4');
});
