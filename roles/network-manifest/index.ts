import { createHash } from 'node:crypto';
import { defineRole, download, file } from '../../lib/index.ts';
import {
  applyClusterManifest,
  type ClusterManifest,
  markerDir,
  parseDocuments,
} from '../../lib/kubernetes/internal.ts';
import { objectsIn } from './objects.ts';
import { type NetworkManifestVars, networkManifestVars } from './vars.ts';

const path = `${markerDir}/network.yaml`;

/** Afterwards the cluster has every object of the operator's manifest. The role network-ready waits until they work. */
export const networkManifest = defineRole({
  name: 'network-manifest',
  vars: networkManifestVars,
  refuse: ({ text, source }) => [
    ...((text === undefined) === (source === undefined)
      ? [{ message: 'the manifest is given twice, or not at all', fix: 'give either text or source' }]
      : []),
    ...(text === undefined || parseDocuments(text).length > 0
      ? []
      : [{ message: 'the manifest holds nothing', fix: 'see what its file holds' }]),
  ],
  async run(context, vars) {
    await applyClusterManifest(context, vars, { name: 'network', path, objects: objectsIn, ...kept(vars) });
  },
});

function kept({ text = '', source }: NetworkManifestVars): Pick<ClusterManifest, 'kept' | 'text' | 'sha256'> {
  if (source !== undefined) return { kept: download(path, source), sha256: source.sha256 };
  return { kept: file(path, { content: text }), text, sha256: createHash('sha256').update(text).digest('hex') };
}

export { networkManifestVars } from './vars.ts';
