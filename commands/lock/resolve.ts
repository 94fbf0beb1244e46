// Compares the lock file with what the playbooks request and with what the sources serve now.

import { rmSync } from 'node:fs';
import pLimit from 'p-limit';
import { maxDownloads } from '../../kube/curl.ts';
import type { PinId, PinRequest } from '../../lib/core/pins.ts';
import type { LockEntry } from '../../lib/inventory/lock-file.ts';
import { fetchContent } from './content.ts';
import type { Network } from './http.ts';

/** What became of one entry or request. */
export type Resolution = PinId &
  (
    | { readonly status: 'added' | 'unchanged' | 'removed'; readonly sha256: string }
    | { readonly status: 'changed'; readonly sha256: string; readonly pinned: string }
    /** No source is available, so the existing pin stays. */
    | { readonly status: 'unverified'; readonly sha256: string; readonly failures: readonly string[] }
    | { readonly status: 'failed'; readonly failures: readonly string[] }
    /** Upstream publishes the release only for another architecture. */
    | { readonly status: 'unpublished' }
  );

const isSame = (a: PinId, b: PinId): boolean => a.kind === b.kind && a.name === b.name;

/** Downloads everything that has no checksum in the vars or the catalogue. The result is sorted by name. */
export async function resolvePins(
  network: Network,
  requests: readonly PinRequest[],
  entries: readonly LockEntry[],
): Promise<readonly Resolution[]> {
  const needed = requests.filter(({ sha256 }) => sha256 === undefined);
  const results = await pLimit(maxDownloads).map(needed, async (request) => {
    const pinned = entries.find((entry) => isSame(entry, request))?.sha256;
    return { request, pinned, content: await fetchContent(network, request.sources, pinned).then(discardFile) };
  });
  const availableGroups = new Set([
    ...requests.filter(({ sha256 }) => sha256 !== undefined).map(({ group }) => group),
    ...results
      .filter(({ pinned, content }) => (pinned ?? content.file) !== undefined)
      .map(({ request }) => request.group),
  ]);
  const resolved = results.map(({ request: { kind, name, group }, pinned, content }): Resolution => {
    if (content.file !== undefined) {
      const { sha256 } = content;
      if (pinned === undefined) return { kind, name, status: 'added', sha256 };
      return pinned === sha256
        ? { kind, name, status: 'unchanged', sha256 }
        : { kind, name, status: 'changed', sha256, pinned };
    }
    const { failures, isAbsent } = content;
    if (pinned !== undefined) return { kind, name, status: 'unverified', sha256: pinned, failures };
    const hasOtherArch = group !== undefined && availableGroups.has(group);
    return isAbsent && hasOtherArch
      ? { kind, name, status: 'unpublished' }
      : { kind, name, status: 'failed', failures };
  });
  const unused = entries.filter((entry) => !needed.some((request) => isSame(entry, request)));
  return [...resolved, ...unused.map((entry): Resolution => ({ ...entry, status: 'removed' }))].toSorted((a, b) =>
    a.name < b.name ? -1 : 1,
  );
}

/** Only the checksum is needed, and all releases together take hundreds of megabytes. */
function discardFile<T extends { readonly file?: string | undefined }>(content: T): T {
  if (content.file !== undefined) rmSync(content.file);
  return content;
}

/** Returns the entries of the new lock file. */
export const toEntries = (resolutions: readonly Resolution[]): readonly LockEntry[] =>
  resolutions.flatMap((resolution) =>
    'sha256' in resolution && resolution.status !== 'removed'
      ? [{ kind: resolution.kind, name: resolution.name, sha256: resolution.sha256 }]
      : [],
  );
