// Finds newer patch releases by asking for their files, because a mirror has no list of releases.

import { findSecurityFix, newestKnownPatch } from '../../kube/releases/index.ts';
import { minorVersion, parseVersion } from '../../lib/core/version.ts';
import { checkAvailability, type Unavailable } from '../lock/content.ts';
import type { Network } from '../lock/http.ts';
import type { ReleaseFile, ReleaseKey } from './files.ts';

export interface PatchSearch {
  readonly key: ReleaseKey;
  readonly version: string;
  /** Lists the files of any release of this component. */
  readonly listFiles: (version: string) => readonly ReleaseFile[];
  /** Otherwise a release needs only the architectures that the source has for `version`. */
  readonly needsAllFiles?: boolean;
}

/** A version is up to date only if both lists are empty. */
export interface Patches {
  /** The newer patch releases, oldest first. */
  readonly newer: readonly string[];
  /** Why the search is incomplete. */
  readonly failures: readonly string[];
}

/** Projects sometimes skip a number, so the search ends only after this many releases in a row do not exist. */
const maxMissing = 3;

/** No project has released this patch number. */
const impossiblePatch = 9999;

interface Availability {
  readonly present: readonly ReleaseFile[];
  /** The answers for the files that the source does not have. */
  readonly absent: readonly string[];
  readonly failures: readonly string[];
}

async function checkFiles(network: Network, files: readonly ReleaseFile[]): Promise<Availability> {
  const present: ReleaseFile[] = [];
  const absent: string[] = [];
  for (const file of files) {
    const problem = await checkAvailability(network, file.urls);
    if (problem === undefined) present.push(file);
    else if (problem.isAbsent) absent.push(...problem.failures);
    else return { present, absent, failures: problem.failures };
  }
  return { present, absent, failures: [] };
}

/** A mirror may have only some releases, so the search goes at least as far as the catalogue. */
function lastKnownPatch({ key, version, listFiles }: PatchSearch): number {
  const known = [
    findSecurityFix(key, version)?.version,
    ...listFiles(version).map(({ table }) => newestKnownPatch(table, version)),
  ];
  const sameMinor = [version, ...known.flatMap((release) => release ?? [])].filter(
    (release) => minorVersion(release) === minorVersion(version),
  );
  return Math.max(...sameMinor.map((release) => parseVersion(release).patch));
}

/** `listFiles` returns the files that a release must have. */
async function searchUpwards(network: Network, search: PatchSearch): Promise<Patches> {
  const newer: string[] = [];
  let last = lastKnownPatch(search);
  for (let patch = parseVersion(search.version).patch + 1; patch <= last + maxMissing; patch++) {
    const candidate = `${minorVersion(search.version)}.${patch}`;
    const problem = await findUnavailable(network, search.listFiles(candidate));
    if (problem?.isAbsent === true) continue;
    if (problem !== undefined) return { newer, failures: problem.failures };
    newer.push(candidate);
    last = Math.max(last, patch);
  }
  return { newer, failures: [] };
}

async function findUnavailable(network: Network, files: readonly ReleaseFile[]): Promise<Unavailable | undefined> {
  for (const { urls } of files) {
    const problem = await checkAvailability(network, urls);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

export async function findPatches(network: Network, search: PatchSearch): Promise<Patches> {
  const { key, version, needsAllFiles = false } = search;
  const { present, absent, failures } = await checkFiles(network, search.listFiles(version));
  if (failures.length > 0) return { newer: [], failures };
  const isPartial = !needsAllFiles && present.length > 0;
  const listFiles = (release: string): readonly ReleaseFile[] =>
    search.listFiles(release).filter((file) => !isPartial || present.some(({ arch }) => arch === file.arch));
  const impossible = `${minorVersion(version)}.${impossiblePatch}`;
  if ((await findUnavailable(network, listFiles(impossible))) === undefined)
    return { newer: [], failures: [`the source also returns a file for ${key} ${impossible}, which does not exist`] };
  const patches = await searchUpwards(network, { ...search, listFiles });
  // A source that has moved answers 404 for every release, which must not count as "no newer release".
  return isPartial || patches.newer.length > 0 ? patches : { newer: [], failures: [...absent, ...patches.failures] };
}
