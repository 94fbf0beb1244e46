import { describe, expect, it } from 'vitest';
import { packageRepositories } from '../../../cluster/core/sources.ts';
import { bundleHosts } from '../../../cluster/core/topology.ts';
import { roleVars } from '../../../cluster/role-vars.ts';
import type { ClusterVars } from '../../../cluster/vars.ts';
import { bundleSources } from '../../../commands/bundle/sources.ts';
import { collectNeeds } from '../../../lib/engine/needs.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { mirrorPlaybook } from '../../../playbooks/mirror.ts';
import { site } from '../../../playbooks/site.ts';
import { loadFixture } from '../../support/inventory.ts';

const withVars = (yaml: string) => loadFixture({ files: { 'control-plane.yaml': yaml, 'workers.yaml': yaml } });

describe('hosts that install from a bundle', () => {
  const bundled = () => withVars('mirror: http://192.168.10.100:5080\n');

  it('use it for all downloads, and the bundle host reads packages from disk', async () => {
    const { hosts, groups, folder } = await bundled();
    const cluster = createCluster({ hosts, groups, folder }, ['etcd']);
    const vars = roleVars(cluster.group);
    const [first, server] = [hosts[0], hosts.find(({ address }) => address === '192.168.10.100')];
    if (first === undefined || server === undefined) throw new Error('no such hosts');
    const bundleUrl = 'http://192.168.10.100:5080';
    expect(vars.runc(first).source.amd64?.urls).toEqual([
      expect.stringMatching(`^${bundleUrl}/github/opencontainers/runc/`),
    ]);
    expect(vars.kubePackages(first).deb.uri).toMatch(`${bundleUrl}/kubernetes/v1.`);
    expect(vars.containerd(first).registries).toMatchObject({ _default: { mirrors: [bundleUrl] } });
    expect(vars.containerd(first).sandboxImage).toMatch('registry.k8s.io/pause:');
    expect(vars.packageRepos(first)).toMatchObject({
      rocky: `${bundleUrl}/rocky`,
      debian: `${bundleUrl}/debian`,
      frozen: true,
    });
    expect(vars.packageRepos(server)).toMatchObject({ debian: 'file:/srv/bundle/debian', frozen: true });
    expect(vars.firewalld(server).ports).toContainEqual({ what: '5080/tcp', owner: 'nginx', askedBy: 'hosts' });
    expect(bundleHosts(cluster.all).hosts).toEqual([server]);
  });

  it('bundleHosts fails if mirror is not a bundle URL', async () => {
    const { hosts, groups, folder } = await loadFixture();
    const { all } = createCluster({ hosts, groups, folder }, ['etcd']);
    expect(() => bundleHosts(all)).toThrow('no host of the inventory serves a bundle');
  });
});

it('kubernetesKeyUrl is the key source of hosts, or of their bundle', async () => {
  const url = 'https://example.org/Release.key';
  const direct = (await withVars(`kubernetesKeyUrl: ${url}\n`)).hosts;
  const bundled = (await withVars(`kubernetesKeyUrl: ${url}\nmirror: http://192.168.10.100:5080\n`)).hosts;
  const getKeyUrls = (hosts: typeof direct) =>
    hosts.slice(0, 1).flatMap((host) => Object.values(packageRepositories(host.vars)).map(({ key }) => key.url));
  expect(getKeyUrls(direct)).toEqual([url, url]);
  const paths = getKeyUrls(bundled).map((keyUrl) => keyUrl.replace('http://192.168.10.100:5080/', ''));
  const { urlsOf } = bundleSources(bundled, {});
  expect(paths.map(urlsOf)).toEqual([[url], [url]]);
  expect(urlsOf('kubernetes/v1.29/deb/InRelease')).not.toContain(url);
  await expect(withVars('kubernetesKeyUrl: Release.key\n')).rejects.toMatchObject({ code: 'BadInput' });
});

it('a bundle looks for the extended key in repositories beyond the catalogue', async () => {
  const { keyFallbacksOf } = bundleSources((await loadFixture()).hosts, {});
  expect(keyFallbacksOf?.('kubernetes/v1.29/deb/Release.key')).toContain(
    'https://pkgs.k8s.io/core:/stable:/v1.38/deb/Release.key',
  );
});

describe('bundleSources', () => {
  const host = (mirror: ClusterVars['mirror'], vars: ClusterVars) => ({
    address: '10.0.0.1',
    vars: { ...vars, mirror },
  });

  it('tries the configured mirror first, then the others, with the image name of each', async () => {
    const [first] = (await loadFixture()).hosts;
    if (first === undefined) throw new Error('no host');
    const customMirror = {
      kubernetesPackages: 'http://m.test/k8s',
      imageRepository: 'm.test/k8s',
      calicoImages: 'm.test/calico',
      releases: 'http://m.test/github',
      calicoManifests: 'http://m.test/calico',
    };
    const { urlsOf, namesOf } = bundleSources([host(customMirror, first.vars)], { debian: 'http://here.test/debian' });
    expect(urlsOf('github/a/b')).toEqual(['http://m.test/github/a/b', 'https://github.com/a/b']);
    expect(urlsOf('debian/pool/a.deb')).toEqual([
      'http://here.test/debian/pool/a.deb',
      'https://mirrors.aliyun.com/debian/pool/a.deb',
    ]);
    expect(urlsOf('rocky/9/x')).toEqual([
      'https://dl.rockylinux.org/pub/rocky/9/x',
      'https://mirrors.aliyun.com/rockylinux/9/x',
    ]);
    expect(urlsOf('debian-security/x')[0]).toBe('http://here.test/debian-security/x');
    expect(namesOf('registry.k8s.io/coredns/coredns:v1.11.1')).toEqual([
      'm.test/k8s/coredns:v1.11.1',
      'registry.k8s.io/coredns/coredns:v1.11.1',
      'registry.aliyuncs.com/google_containers/coredns:v1.11.1',
    ]);
    expect(namesOf('docker.io/calico/cni:v3.28.0')[0]).toBe('m.test/calico/cni:v3.28.0');
    expect(namesOf('ghcr.io/a/b:1')).toEqual(['ghcr.io/a/b:1']);
  });

  it.each([
    ['debian', 'amd64'],
    ['debian', 'arm64'],
    ['rhel', 'amd64'],
    ['rhel', 'arm64'],
  ] as const)('covers every file that the roles download on %s, %s', async (family, arch) => {
    const current = await loadFixture();
    const sources = bundleSources(current.hosts, {});
    const { hosts, groups, folder } = await withVars(`${sources.override.replace('=', ': ')}\n`);
    const plays = [mirrorPlaybook, site].flatMap((playbook) =>
      playbook.build(createCluster({ hosts, groups, folder }, ['etcd'])),
    );
    const needs = await collectNeeds(plays, hosts, { family, arch });
    const paths = needs.flatMap(({ files = [] }) => files.map(({ urls }) => sources.pathOf(urls[0] ?? '')));
    expect(paths).not.toContain(undefined);
    const names = ['containerd', 'runc', 'plugins', 'cri-tools', 'nerdctl'].map((name) => `/${name}/releases/`);
    for (const name of names) expect(paths.some((path) => path?.includes(name))).toBe(true);
    const packages = needs.flatMap((need) => need.packages?.map(({ name }) => name) ?? []);
    for (const name of ['chrony', 'haproxy', 'keepalived', 'kubeadm', 'curl']) expect(packages).toContain(name);
    // Only a Debian host can serve a bundle.
    expect(packages.includes('nginx')).toBe(family === 'debian');
    const repositories = needs.flatMap(({ repository }) => repository?.rpm?.baseurl ?? []);
    expect(repositories.map(sources.pathOf)).toContainEqual(expect.stringMatching(/^kubernetes\/v1\.\d+\/rpm\/$/));
  });
});
