// Finds the files of a release whose checksums need not be known.

import { getBundleUrl } from '../../cluster/core/mirrors.ts';
import {
  type Artifact,
  artifactSources,
  buildHelmVars,
  calicoManifest,
  calicoManifestName,
  checksumKey,
  type Sources,
  type SourceVars,
} from '../../cluster/core/sources.ts';

/** One download of a release. */
export interface ReleaseFile {
  /** Its table in kube/releases/checksums. */
  readonly table: string;
  /** Absent for a manifest. */
  readonly arch?: string;
  readonly urls: readonly string[];
}

/** A key of the var `versions` whose releases are files. */
export type ReleaseKey = Artifact | 'calico' | 'helm';

/** The functions that return a download require its checksum, although only the URLs are used here. */
const placeholder = '0'.repeat(64);
const placeholders = { amd64: placeholder, arm64: placeholder };

const toFiles = (table: string, sources: Sources): readonly ReleaseFile[] =>
  Object.entries(sources).map(([arch, { urls }]) => ({ table, arch, urls }));

type FileVars = Pick<SourceVars, 'mirror' | 'versions'> & {
  readonly calico: { readonly variant?: string | undefined };
};

/** Lists the files of any release. A bundle gets no new releases, so its source is upstream, as in `lock`. */
export function listReleaseFiles(key: ReleaseKey, version: string, given: FileVars): readonly ReleaseFile[] {
  const mirror = getBundleUrl(given) === undefined ? given.mirror : 'upstream';
  const vars = { mirror, calico: given.calico, versions: { ...given.versions, [key]: version } };
  if (key === 'calico') {
    const table = calicoManifestName(vars);
    return [{ table, urls: calicoManifest({ ...vars, checksums: { [`${table}-${version}`]: placeholder } }).urls }];
  }
  const name = key === 'helm' ? `helm-${version}` : checksumKey(key, vars);
  const pinned = { ...vars, checksums: { [name]: placeholders } };
  return toFiles(
    name.replace(`-${version}`, ''),
    key === 'helm' ? buildHelmVars(pinned).source : artifactSources(key, pinned),
  );
}
