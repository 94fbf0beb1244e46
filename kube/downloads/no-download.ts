// A host can have a newer program that somebody has copied there. konverge leaves it installed, but has no download for it.

import { hash } from 'node:crypto';
import type { AnyResource, Resource } from '../../lib/index.ts';
import type { ArchiveState } from '../../lib/resources/files/archive.ts';

/**
 * The checksum of such a release. A chosen release reaches its role as vars, whose schema requires a sha256, so the
 * marker has that form. `chooseVersion` sets it, and `releaseArchive` tests for it. It is a hash, so that it differs
 * from every placeholder that a user may write, such as zeros.
 */
export const noDownload: string = hash('sha256', 'konverge: no download');

/** Returns a resource that takes the place of `archive`. It changes nothing, and gives a note for each missing program. */
export function leftAsInstalled(archive: Resource<ArchiveState>): AnyResource {
  const { kind, id, evidence } = archive;
  const describeMissing = (path: string): string =>
    `${path} is missing, and the kept ${id} is from no known download; set its version to install it again`;
  const notes = ({ files }: ArchiveState): readonly string[] =>
    (evidence?.paths ?? []).filter((path) => !files.has(path)).map(describeMissing);

  const probe = { ...archive.probe, notes, noteId: () => 'kept-release-incomplete' };
  return { kind, id, probe, diff: () => [], apply: () => Promise.resolve(), evidence: { paths: [], digest: '' } };
}
