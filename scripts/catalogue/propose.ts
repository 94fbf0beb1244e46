// Finds newer patch releases of the catalogue's defaults, as `releases --check` does, and computes their checksums.

import { rmSync } from 'node:fs';
import pLimit from 'p-limit';
import { fetchContent } from '../../commands/lock/content.ts';
import type { Network } from '../../commands/lock/http.ts';
import type { ReleaseFile } from '../../commands/releases/files.ts';
import { findKubernetesPatches, listKubernetesReleases } from '../../commands/releases/kubernetes.ts';
import { findPatches, type PatchSearch } from '../../commands/releases/patches.ts';
import { maxDownloads } from '../../kube/curl.ts';
import { knownMinors, nextMinor } from '../../kube/releases/index.ts';
import { listDefaults, type Mirror } from './releases.ts';

/** The result for one default. It is up to date if there is neither a proposal nor a failure. */
export interface Result {
  readonly proposal?: string;
  /** Why it could not be checked completely. */
  readonly failures: readonly string[];
}

interface Release {
  /** Its lines for kube/releases/checksums. Empty unless all of its files exist. */
  readonly rows: readonly string[];
  readonly failures: readonly string[];
}

async function fetchRelease(network: Network, version: string, files: readonly ReleaseFile[]): Promise<Release> {
  const rows: string[] = [];
  for (const { table, arch, urls } of files) {
    const content = await fetchContent(
      network,
      urls.map((url) => ({ url })),
      undefined,
    );
    if (content.file === undefined) return { rows: [], failures: content.failures };
    rmSync(content.file);
    const row =
      arch === undefined ? `'${version}': '${content.sha256}',` : `['${version}', '${arch}', '${content.sha256}'],`;
    rows.push(`  ${table}: ${row}`);
  }
  return { rows, failures: [] };
}

async function proposePatch(network: Network, search: PatchSearch): Promise<Result> {
  const { newer, failures } = await findPatches(network, search);
  if (newer.length === 0) return { failures };
  const releases: Release[] = [];
  for (const version of newer) releases.push(await fetchRelease(network, version, search.listFiles(version)));
  return {
    proposal: [`${search.key} ${search.version} -> ${newer.at(-1)}`, ...releases.flatMap(({ rows }) => rows)].join(
      '\n',
    ),
    failures: [...failures, ...releases.flatMap((release) => release.failures)],
  };
}

async function proposeKubernetes(network: Network, mirror: Mirror, version: string): Promise<Result> {
  const { newer, failures } = await findKubernetesPatches(network, { mirror }, version);
  return { ...(newer.length > 0 && { proposal: `kubernetes ${version} -> ${newer.at(-1)}` }), failures };
}

async function proposeNextMinor(network: Network, mirror: Mirror): Promise<Result> {
  const releases = await listKubernetesReleases(network, { mirror }, nextMinor);
  if ('failures' in releases) return { failures: releases.isAbsent ? [] : releases.failures };
  return { ...(releases.length > 0 && { proposal: `kubernetes ${releases.at(-1)} needs a new entry` }), failures: [] };
}

/** Checks every default, and whether the next minor version of Kubernetes exists. */
export function proposeReleases(network: Network, mirror: Mirror): Promise<readonly Result[]> {
  const current = knownMinors().map(([, { set }]) => set.kubernetes);
  const searches = [
    ...current.map((version) => () => proposeKubernetes(network, mirror, version)),
    () => proposeNextMinor(network, mirror),
    ...listDefaults(mirror).map((entry) => () => proposePatch(network, entry)),
  ];
  return pLimit(maxDownloads).map(searches, (search) => search());
}
