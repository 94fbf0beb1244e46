import { hash } from 'node:crypto';
import { z } from 'zod';
import { ignoreAdmissionErrors } from '../../kube/api/admission.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { applyClusterManifest, type ClusterManifest, parseDocuments } from '../../kube/manifests/cluster-manifest.ts';
import { namedObject } from '../../kube/manifests/kube-object.ts';
import { networkManifestPath as path } from '../../kube/paths.ts';
import { badInput, defineRole, fields, file } from '../../lib/index.ts';
import { findYamlCharacter, mirroredDownload, rootFile } from '../../lib/internal.ts';
import { noteLeftovers } from './leftovers.ts';

const networkManifestVars = z.strictObject({
  text: z.string().optional().describe('content of the manifest; set either this or `source`'),
  source: z
    .strictObject({ urls: z.array(z.url()).min(1).describe('tried in order'), sha256: fields.sha256 })
    .optional()
    .describe('where the control-plane nodes download the manifest'),
  ignoreAdmissionErrors,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

type NetworkManifestVars = z.output<typeof networkManifestVars>;

/** Applies the operator's network plugin manifest. The network-ready role waits for its workloads. */
export const networkManifest = defineRole({
  name: 'network-manifest',
  vars: networkManifestVars,
  refuse: ({ text, source }) => [
    ...((text === undefined) === (source === undefined)
      ? [{ message: 'exactly one of text and source is required', fix: 'set either text or source' }]
      : []),
    ...(text === undefined || parseDocuments(text).length > 0
      ? []
      : [{ message: 'the manifest is empty', fix: 'check the content of the manifest file' }]),
  ],
  async run(context, vars) {
    const found = findYamlCharacter(vars.text ?? '');
    if (found !== undefined) context.note(`line ${found.line} of the network manifest ${found.message}; ${found.fix}`);

    let objects: ReturnType<typeof parseObjects> = [];
    const isApplied = await applyClusterManifest(context, vars, {
      name: 'network',
      path,
      objects(documents) {
        objects = parseObjects(documents);
        return objects;
      },
      ...manifestSource(vars),
    });

    if (isApplied) await noteLeftovers(context, objects);
  },
});

function manifestSource({ text = '', source }: NetworkManifestVars): Pick<ClusterManifest, 'kept' | 'text' | 'sha256'> {
  if (source !== undefined) return { kept: mirroredDownload(path, { ...rootFile, ...source }), sha256: source.sha256 };
  return { kept: file(path, { ...rootFile, content: text }), text, sha256: hash('sha256', text) };
}

/** @throws BadInput if a document is not a Kubernetes object */
function parseObjects(documents: readonly unknown[]): readonly z.output<typeof namedObject>[] {
  const parsed = z.array(namedObject).safeParse(documents);
  if (parsed.success) return parsed.data;
  throw badInput(`the network manifest is invalid: ${z.prettifyError(parsed.error)}`, {
    fix: 'give each document apiVersion, kind and metadata.name',
  });
}
