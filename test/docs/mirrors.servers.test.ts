import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { listAddons } from '../../cluster/features/addons/entries.ts';
import { resolveAddon } from '../../cluster/features/addons/resolve.ts';
import { roleVars } from '../../cluster/role-vars.ts';
import { bundleSources } from '../../commands/bundle/sources.ts';
import { collectNeeds } from '../../lib/engine/needs.ts';
import { createCluster } from '../../lib/inventory/index.ts';
import { site } from '../../playbooks/site.ts';
import { installClusterPrograms } from '../support/api-server.ts';
import { labManifest } from '../support/calico-manifest.ts';
import { loadFixture } from '../support/inventory.ts';
import { textOf } from './markdown.ts';

// The real kubeadm lists its images. Nothing is downloaded.

const [company = '', china = ''] = [...textOf('docs/operations/mirrors.md').matchAll(/^```yaml\n(.*?)^```/gms)].map(
  ([, yaml]) => yaml,
);

const features = `versions: { kubernetes: "1.34.3" }
calico: { variant: typha }
buildkit: { enabled: true }
addons: { metrics-server: true, nodelocal-dns: true }
`;

async function load(example: string) {
  const inventory = await loadFixture({
    hosts: { cp: { address: '192.0.2.11' } },
    groups: { controlPlane: ['cp'] },
    files: { 'all.yaml': features + example },
  });
  const [host] = inventory.hosts;
  if (host === undefined) throw new Error('no host');
  const cluster = createCluster(inventory, site.optional);
  const needs = await collectNeeds(site.build(cluster), [host], { family: 'debian', arch: 'amd64' });
  return { host, needs, notes: inventory.notes, vars: roleVars(cluster.group) };
}

async function runProgram(program: string, args: readonly string[], input: string): Promise<string> {
  const { kubernetes } = await installClusterPrograms();
  // Node's stdin is a socket, which kubeadm cannot open as /dev/stdin.
  return execFileSync('sh', ['-c', 'cat | "$@"', 'sh', join(kubernetes, '../1.34.3', program), ...args], {
    input,
    encoding: 'utf8',
  });
}

const nexus = 'https://nexus.corp.example/repository';
const files = 'https://files.mirror.example';
const aliyun = 'https://mirrors.aliyun.com';

describe.each([
  {
    name: 'Harbor and Nexus',
    example: company,
    github: `${nexus}/github`,
    raw: `${nexus}/github-raw`,
    helm: `${nexus}/helm`,
    kubernetes: `${nexus}/kubernetes`,
    distribution: { debian: `${nexus}/debian`, rocky: `${nexus}/rocky`, direct: true },
    registry: 'harbor.corp.example/k8s',
    calico: 'harbor.corp.example/quay/calico',
    paths: { coredns: 'coredns/coredns', metrics: 'metrics-server/metrics-server', cache: 'dns/k8s-dns-node-cache' },
  },
  {
    name: 'Aliyun without GitHub',
    example: china,
    github: `${files}/github.com`,
    raw: `${files}/raw.githubusercontent.com`,
    helm: `${files}/get.helm.sh`,
    kubernetes: `${aliyun}/kubernetes-new/core/stable`,
    distribution: {
      debian: `${aliyun}/debian`,
      debianSecurity: `${aliyun}/debian-security`,
      rocky: `${aliyun}/rockylinux`,
    },
    registry: 'registry.aliyuncs.com/google_containers',
    calico: 'quay.mirror.example/calico',
    paths: { coredns: 'coredns', metrics: 'metrics-server', cache: 'k8s-dns-node-cache' },
  },
])('the example of $name', ({ example, github, raw, helm, kubernetes, distribution, registry, calico, paths }) => {
  test('gets no note about its settings', async () => {
    expect((await load(example)).notes).toEqual((await load('')).notes);
  });

  test('has every file and package on a mirror', async () => {
    const listUrls = async (yaml: string) =>
      JSON.stringify((await load(yaml)).needs.map((need) => [need.files, need.repository])).match(/https?:[^"]+/g) ??
      [];
    const bases = Object.entries({
      'https://github.com': github,
      'https://raw.githubusercontent.com': raw,
      'https://get.helm.sh': helm,
      'https://pkgs.k8s.io/core:/stable:': kubernetes,
    });
    const urls = await listUrls(example);
    const expected = (await listUrls('')).flatMap((url) =>
      bases.flatMap(([from, to]) => (url.startsWith(from) ? url.replace(from, to) : [])),
    );
    expect(urls).toEqual(expected);
    for (const part of ['runc.amd64', 'calico-typha.yaml', 'nodelocaldns.yaml', 'helm-chart', 'helm-v', 'Release.key'])
      expect(urls).toContainEqual(expect.stringContaining(part));
    const { host, vars } = await load(example);
    expect(vars.packageRepos(host)).toMatchObject(distribution);
  });

  test('has every image on a mirror', async () => {
    const { host, needs, vars } = await load(example);
    const artifacts = {
      output: runProgram,
      text: async () => labManifest.text.replaceAll(labManifest.version, host.vars.versions.calico),
    };
    const images = (await Promise.all(needs.map(async (need) => need.images?.(artifacts) ?? []))).flat();
    expect(new Set(images.map((image) => image.replace(/:.*/, '')))).toEqual(
      new Set([
        ...['apiserver', 'controller-manager', 'scheduler', 'proxy'].map((name) => `${registry}/kube-${name}`),
        ...['etcd', 'pause', paths.coredns].map((name) => `${registry}/${name}`),
        ...['cni', 'node', 'kube-controllers', 'typha'].map((name) => `${calico}/${name}`),
      ]),
    );
    expect(images).toContain(vars.containerd(host).sandboxImage);
    const addons = listAddons(host.vars).map((entry) => resolveAddon(entry.name, entry, host.vars, '/project'));
    expect(JSON.stringify(addons)).toContain(`"${registry}/${paths.metrics}"`);
    const { namesOf } = bundleSources([host], {});
    expect(images).toContain(namesOf('registry.k8s.io/coredns/coredns:v1.12.1')[0]);
    expect(namesOf('registry.k8s.io/dns/k8s-dns-node-cache:1')[0]).toBe(`${registry}/${paths.cache}:1`);
  });
});
