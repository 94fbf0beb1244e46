// Lists the releases that the catalogue has as defaults, and where their files are.

import type { MirrorVars } from '../../cluster/core/mirrors.ts';
import {
  type Artifact,
  artifactSources,
  buildHelmVars,
  calicoManifest,
  checksumKey,
  type Sources,
} from '../../cluster/core/sources.ts';
import { versions } from '../../cluster/core/versions.ts';
import { defaultHelmVersion, knownMinors } from '../../kube/releases/index.ts';

export type Mirror = MirrorVars['mirror'];

/** One download of a release. */
export interface ReleaseFile {
  /** Its table in kube/releases/checksums. */
  readonly table: string;
  /** Absent for a manifest. */
  readonly arch?: string;
  readonly urls: readonly string[];
}

export interface Default {
  /** Its key in the var `versions`. */
  readonly key: string;
  readonly version: string;
  /** Lists the files of any release of this component. */
  readonly listFiles: (version: string) => readonly ReleaseFile[];
}

const artifacts: readonly Artifact[] = ['containerd', 'runc', 'cniPlugins', 'crictl', 'nerdctl', 'buildkit', 'etcd'];

/** The functions that return a download require its checksum, although only the URLs are used here. */
const placeholder = '0'.repeat(64);
const placeholders = { amd64: placeholder, arm64: placeholder };

const toFiles = (table: string, sources: Sources): readonly ReleaseFile[] =>
  Object.entries(sources).map(([arch, { urls }]) => ({ table, arch, urls }));

function listDefaultsOf(kubernetes: string, mirror: Mirror): readonly Default[] {
  const defaults = versions.parse({ kubernetes });
  const varsWith = (key: string, version: string) => ({ mirror, versions: { ...defaults, [key]: version } });
  const programFiles = (key: Artifact) => (version: string) => {
    const vars = varsWith(key, version);
    const name = checksumKey(key, vars);
    const sources = artifactSources(key, { ...vars, checksums: { [name]: placeholders } });
    return toFiles(name.replace(`-${version}`, ''), sources);
  };
  const helmFiles = (version: string): readonly ReleaseFile[] =>
    toFiles(
      'helm',
      buildHelmVars({ ...varsWith('helm', version), checksums: { [`helm-${version}`]: placeholders } }).source,
    );
  const calicoFiles = (version: string): readonly ReleaseFile[] =>
    Object.entries({ calico: 'plain', 'calico-typha': 'typha' }).map(([table, variant]) => {
      const checksums = { [`${table}-${version}`]: placeholder };
      return { table, urls: calicoManifest({ ...varsWith('calico', version), checksums, calico: { variant } }).urls };
    });
  return [
    ...artifacts.map((key) => ({ key, version: defaults[key], listFiles: programFiles(key) })),
    { key: 'calico', version: defaults.calico, listFiles: calicoFiles },
    { key: 'helm', version: defaultHelmVersion(kubernetes), listFiles: helmFiles },
  ];
}

/** Lists each default once, although several Kubernetes versions may share it. */
export function listDefaults(mirror: Mirror): readonly Default[] {
  const all = knownMinors().flatMap(([, { set }]) => listDefaultsOf(set.kubernetes, mirror));
  return [...new Map(all.map((entry) => [`${entry.key} ${entry.version}`, entry])).values()];
}
