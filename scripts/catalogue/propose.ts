// Finds newer patch releases of the catalogue's defaults, with the downloads of `konverge lock`.

import { readFileSync, rmSync } from 'node:fs';
import pLimit from 'p-limit';
import { resolveOnlineMirror } from '../../cluster/core/mirrors.ts';
import { fetchContent } from '../../commands/lock/content.ts';
import type { Network } from '../../commands/lock/http.ts';
import { maxDownloads } from '../../kube/curl.ts';
import { knownMinors } from '../../kube/releases/index.ts';
import { compareVersions, minorVersion, parseVersion } from '../../lib/core/version.ts';
import { type Default, listDefaults, type Mirror, type ReleaseFile } from './releases.ts';

/** The result for one default. It is up to date if there is neither a proposal nor a failure. */
export interface Result {
  readonly proposal?: string;
  /** Why it could not be checked completely. */
  readonly failures: readonly string[];
}

/** Projects sometimes skip a number, so the search ends only after this many releases in a row do not exist. */
const maxMissing = 3;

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
    if (content.file === undefined) return { rows: [], failures: content.isAbsent ? [] : content.failures };
    rmSync(content.file);
    const row =
      arch === undefined ? `'${version}': '${content.sha256}',` : `['${version}', '${arch}', '${content.sha256}'],`;
    rows.push(`  ${table}: ${row}`);
  }
  return { rows, failures: [] };
}

async function proposePatch(network: Network, { key, version, listFiles }: Default): Promise<Result> {
  const rows: string[] = [];
  let newest = version;
  let failures: readonly string[] = [];
  const hasMore = (patch: number): boolean => failures.length === 0 && patch <= parseVersion(newest).patch + maxMissing;
  for (let patch = parseVersion(version).patch + 1; hasMore(patch); patch++) {
    const candidate = `${minorVersion(version)}.${patch}`;
    const release = await fetchRelease(network, candidate, listFiles(candidate));
    failures = release.failures;
    if (release.rows.length > 0) newest = candidate;
    rows.push(...release.rows);
  }
  if (newest !== version) return { proposal: [`${key} ${version} -> ${newest}`, ...rows].join('\n'), failures };
  return { failures: failures.length > 0 ? failures : await checkSource(network, listFiles(version)) };
}

/** A source that has moved answers 404 for every release, which must not count as "no newer release". */
async function checkSource(network: Network, files: readonly ReleaseFile[]): Promise<readonly string[]> {
  const sources = files.slice(0, 1).flatMap(({ urls }) => urls.map((url) => ({ url })));
  const content = await fetchContent(network, sources, undefined);
  if (content.file === undefined) return content.failures;
  rmSync(content.file);
  return [];
}

/** Reads the package index, because a release is of no use before its packages exist. `current` is absent for a new minor. */
async function proposeKubernetes(network: Network, mirror: Mirror, minor: string, current?: string): Promise<Result> {
  const url = `${resolveOnlineMirror({ mirror }).kubernetesPackages}/v${minor}/deb/Packages`;
  const content = await fetchContent(network, [{ url }], undefined);
  if (content.file === undefined)
    return { failures: content.isAbsent && current === undefined ? [] : content.failures };
  const newest = readFileSync(content.file, 'utf8')
    .split('\n\n')
    .filter((entry) => /^Package: kubeadm$/m.test(entry))
    .flatMap((entry) => /^Version: (\d+\.\d+\.\d+)-/m.exec(entry)?.[1] ?? [])
    .filter((version) => minorVersion(version) === minor)
    .toSorted(compareVersions)
    .at(-1);
  if (newest === undefined) return { failures: current === undefined ? [] : [`${url} lists no kubeadm ${minor}`] };
  if (current === undefined) return { proposal: `kubernetes ${newest} needs a new entry`, failures: [] };
  return {
    ...(compareVersions(newest, current) > 0 && { proposal: `kubernetes ${current} -> ${newest}` }),
    failures: [],
  };
}

/** Checks every default, and whether the next minor version of Kubernetes exists. */
export function proposeReleases(network: Network, mirror: Mirror): Promise<readonly Result[]> {
  const current = knownMinors().map(([, { set }]) => set.kubernetes);
  const nextMinor = `1.${Math.max(...current.map((version) => parseVersion(version).minor)) + 1}`;
  const searches = [
    ...current.map((version) => () => proposeKubernetes(network, mirror, minorVersion(version), version)),
    () => proposeKubernetes(network, mirror, nextMinor),
    ...listDefaults(mirror).map((entry) => () => proposePatch(network, entry)),
  ];
  return pLimit(maxDownloads).map(searches, (search) => search());
}
