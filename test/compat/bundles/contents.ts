// Lists what `bundle` downloads for projects with default versions. record.ts runs this file in earlier releases too.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clusterVars } from '../../../cluster/vars.ts';
import { noPins, type Pins, withPlaceholders } from '../../../lib/core/pins.ts';
import { collectNeeds } from '../../../lib/engine/needs.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import type { Needs } from '../../../lib/resources/needs.ts';
import { mirrorPlaybook } from '../../../playbooks/mirror.ts';
import { site } from '../../../playbooks/site.ts';
import { upgrade } from '../../../playbooks/upgrade.ts';

export const bundleUrl = 'http://192.0.2.11:5080';

const presets = 'nodelocal-dns gateway-api local-path metallb cert-manager metrics-server traefik argo-cd headlamp';
const allComponents = {
  cluster: { etcd: 'external' },
  buildkit: { enabled: true },
  addons: Object.fromEntries(presets.split(' ').map((name) => [name, true])),
};
const hostFeatures = {
  cluster: { endpoint: { vip: '192.0.2.240' } },
  timezone: 'Europe/Berlin',
  security: { encryption: true },
};

export interface Project {
  readonly name: string;
  readonly family: 'debian' | 'rhel';
  readonly vars: object;
}

const project = (name: string, minor: number, vars: object, family: Project['family'] = 'debian'): Project => ({
  name,
  family,
  vars: { ...vars, versions: { kubernetes: `1.${minor}.4` } },
});

export const projects: readonly Project[] = [
  ...[29, 30, 31, 32, 33, 34, 35, 36, 37].map((minor) => project(`1.${minor}`, minor, allComponents)),
  ...[29, 31, 34, 36].map((minor) => project(`cilium-1.${minor}`, minor, { network: { plugin: 'cilium' } })),
  ...['flannel', 'kube-router'].map((plugin) => project(plugin, 36, { network: { plugin } })),
  ...(['debian', 'rhel'] as const).flatMap((family) => [
    project(family, 36, {}, family),
    project(`${family}-vip`, 36, hostFeatures, family),
  ]),
];

/** A lock file that pins everything, with made-up checksums. */
export const completePins: Pins = withPlaceholders(noPins);

async function loadProject({ vars }: Project, pins: Pins) {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-bundle-'));
  try {
    mkdirSync(join(folder, 'group_vars'));
    writeFileSync(join(folder, 'group_vars/all.yaml'), JSON.stringify({ ...vars, mirror: bundleUrl }));
    const definition = {
      vars: groupVars('group_vars', clusterVars),
      hosts: { cp1: { address: '192.0.2.11' } },
      groups: { controlPlane: ['cp1'], workers: ['cp1'], etcd: ['cp1'] },
    };
    return await loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder, pins });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const notDownloaded = new Error('not downloaded');

/** Leaves out the images that a manifest names, which follow from its checksum. The stub of kubeadm names none. */
async function describeNeeds({ files = [], packages = [], workloads = [], images }: Needs): Promise<readonly string[]> {
  const artifacts = { text: () => Promise.reject(notDownloaded), output: () => Promise.resolve('') };
  const refs = await images?.(artifacts).catch((error: unknown) => {
    if (error === notDownloaded) return [];
    throw error;
  });
  const pinned = workloads.map((one) => ('chart' in one ? one.chart : 'manifest' in one ? one.manifest : {}));
  return [
    ...files.map(
      ({ urls: [url = ''], sha256 }) =>
        `${sha256}  ${url.slice(bundleUrl.length + 1).replace(/^pinned\/.*/, 'pinned/')}`,
    ),
    ...pinned.flatMap((source) => ('sha256' in source ? `${String(source.sha256)}  pinned/` : [])),
    ...packages.map(({ name }) => `package ${name}`),
    ...(refs ?? []).map((ref) => `image ${ref}`),
  ];
}

/** Returns a line for each package and image, and one as in SHA256SUMS for each file. */
export async function listContents(selected: Project, pins = completePins): Promise<readonly string[]> {
  const loaded = await loadProject(selected, pins);
  const plays = [mirrorPlaybook, site, upgrade].flatMap((book) => book.build(createCluster(loaded, book.optional)));
  const needs = await collectNeeds(plays, loaded.hosts, { family: selected.family, arch: 'amd64' });
  // The real kubeadm lists this image, and `versions.pause` must be its tag.
  const pause = `image registry.k8s.io/pause:${loaded.hosts[0]?.vars.versions.pause}`;
  return [...new Set([pause, ...(await Promise.all(needs.map(describeNeeds))).flat()])];
}

/** Returns each line of `listContents` once, followed by a tab and the projects that need it. */
export async function formatContents(): Promise<string> {
  const users = new Map<string, readonly string[]>();
  for (const one of projects)
    for (const line of await listContents(one)) users.set(line, [...(users.get(line) ?? []), one.name]);
  return [...users].map(([line, names]) => `${line}\t${names.join(' ')}\n`).join('');
}
