import { z } from 'zod';
import { asRecord, type KubeObject } from '../../../../kube/manifests/kube-object.ts';
import { fields } from '../../../../lib/index.ts';
import { getOwn } from '../../../../lib/internal.ts';
import type { AddonPreset, PresetInput } from '../preset.ts';

/** Of deploy/local-path-storage.yaml at each tag. */
const checksums: Readonly<Record<string, string>> = {
  '0.0.37': '9781b39c24f3f651bd6d6e41b561e04e4904bbdb6d4f8c7a6009df3a702dcd65',
};

const options = z.object({
  path: fields.ownFolder
    .optional()
    .describe('local-path: directory of the volumes on each node; default: /opt/local-path-provisioner'),
  defaultClass: z.boolean().optional().describe('local-path: make it the default StorageClass; default: true'),
  reclaimPolicy: z
    .enum(['Delete', 'Retain'])
    .optional()
    .describe('local-path: what happens to the data of a deleted claim; default: Delete'),
});

function adapt(object: KubeObject, { settings }: PresetInput): unknown {
  const { path, defaultClass = true, reclaimPolicy = 'Delete' } = options.parse(settings);
  const { kind, metadata } = object;
  if (kind === 'StorageClass') {
    const annotations = {
      ...metadata.annotations,
      'storageclass.kubernetes.io/is-default-class': String(defaultClass),
    };
    return { ...object, metadata: { ...metadata, annotations }, reclaimPolicy };
  }
  // The pods that create the directories mount a hostPath.
  if (kind === 'Namespace') {
    const labels = { ...asRecord(metadata['labels']), 'pod-security.kubernetes.io/enforce': 'privileged' };
    return { ...object, metadata: { ...metadata, labels } };
  }
  if (kind !== 'ConfigMap' || path === undefined) return object;
  const config = { nodePathMap: [{ node: 'DEFAULT_PATH_FOR_NON_LISTED_NODES', paths: [path] }] };
  return { ...object, data: { ...asRecord(object['data']), 'config.json': JSON.stringify(config) } };
}

/** Rancher's local-path-provisioner, with the StorageClass `local-path`. */
export const localPath: AddonPreset = {
  name: 'local-path',
  options,
  versions: { '1.29': '0.0.37' },
  source: ({ version }) => ({
    manifests: [
      {
        url: `https://raw.githubusercontent.com/rancher/local-path-provisioner/v${version}/deploy/local-path-storage.yaml`,
        sha256: getOwn(checksums, version),
      },
    ],
  }),
  patch: (objects, input) => objects.map((object) => adapt(object, input)),
};
