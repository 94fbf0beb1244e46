// Lists the releases that the catalogue has as defaults.

import type { MirrorVars } from '../../cluster/core/mirrors.ts';
import { versions } from '../../cluster/core/versions.ts';
import { listReleaseFiles, type ReleaseKey } from '../../commands/releases/files.ts';
import type { PatchSearch } from '../../commands/releases/patches.ts';
import { defaultHelmVersion, knownMinors } from '../../kube/releases/index.ts';

export type Mirror = MirrorVars['mirror'];

const keys: readonly ReleaseKey[] = [
  'containerd',
  'runc',
  'cniPlugins',
  'crictl',
  'nerdctl',
  'buildkit',
  'etcd',
  'calico',
  'helm',
];

function listDefaultsOf(kubernetes: string, mirror: Mirror): readonly PatchSearch[] {
  const defaults = { ...versions.parse({ kubernetes }), helm: defaultHelmVersion(kubernetes) };
  return keys.map((key) => ({
    key,
    version: defaults[key],
    needsAllFiles: true,
    listFiles: (version) =>
      (key === 'calico' ? ['plain', 'typha'] : ['plain']).flatMap((variant) =>
        listReleaseFiles(key, version, { mirror, versions: defaults, calico: { variant } }),
      ),
  }));
}

/** Lists each default once, although several Kubernetes versions may share it. */
export function listDefaults(mirror: Mirror): readonly PatchSearch[] {
  const all = knownMinors().flatMap(([, { set }]) => listDefaultsOf(set.kubernetes, mirror));
  return [...new Map(all.map((entry) => [`${entry.key} ${entry.version}`, entry])).values()];
}
