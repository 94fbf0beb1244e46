// Asks a project's sources for newer patch releases of the versions that its hosts get.

import pLimit from 'p-limit';
import { helmVersion, listArtifacts } from '../../cluster/core/sources.ts';
import { type ClusterHost, isControlPlane, isEtcdMember, isNode } from '../../cluster/core/topology.ts';
import { maxDownloads } from '../../kube/curl.ts';
import type { Network } from '../lock/http.ts';
import { listReleaseFiles, type ReleaseKey } from './files.ts';
import { findKubernetesPatches } from './kubernetes.ts';
import { findPatches, type Patches } from './patches.ts';

type Key = ReleaseKey | 'kubernetes';

/** One version from one source. */
interface Usage {
  readonly key: Key;
  readonly version: string;
  readonly hosts: [ClusterHost, ...ClusterHost[]];
}

export type CheckedVersion = Usage & Patches;

function listKeys(host: ClusterHost, usesHelm: boolean): readonly Key[] {
  const keys: Key[] = isNode(host) ? ['kubernetes'] : [];
  keys.push(...listArtifacts(host.vars).filter((key) => (key === 'etcd' ? isEtcdMember(host) : isNode(host))));
  if (!isControlPlane(host)) return keys;
  if (host.vars.network.plugin === 'calico') keys.push('calico');
  if (usesHelm || host.vars.versions.helm !== undefined) keys.push('helm');
  return keys;
}

function listUsages(hosts: readonly ClusterHost[], usesHelm: boolean): readonly Usage[] {
  const usages = new Map<string, Usage>();
  for (const host of hosts) {
    for (const key of listKeys(host, usesHelm)) {
      const version = key === 'helm' ? helmVersion(host.vars) : host.vars.versions[key];
      const id = JSON.stringify([key, version, host.vars.mirror]);
      const known = usages.get(id);
      if (known === undefined) usages.set(id, { key, version, hosts: [host] });
      else known.hosts.push(host);
    }
  }
  return [...usages.values()];
}

const search = (network: Network, { key, version, hosts: [{ vars }] }: Usage): Promise<Patches> =>
  key === 'kubernetes'
    ? findKubernetesPatches(network, vars, version)
    : findPatches(network, { key, version, listFiles: (release) => listReleaseFiles(key, release, vars) });

export const checkVersions = (
  network: Network,
  hosts: readonly ClusterHost[],
  { usesHelm }: { readonly usesHelm: boolean },
): Promise<readonly CheckedVersion[]> =>
  pLimit(maxDownloads).map(listUsages(hosts, usesHelm), async (usage) => ({
    ...usage,
    ...(await search(network, usage)),
  }));
