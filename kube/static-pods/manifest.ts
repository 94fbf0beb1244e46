// Validates the manifest of a static pod from the vars. No message quotes a value, because it may be secret.

import { z } from 'zod';
import { asKonvergeError, type Diagnostic } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import { staticPods } from '../control-plane/static-pod.ts';
import { manifestDocuments } from '../manifests/documents.ts';

const required = { error: 'is missing, or is not a string' };
const quoted = z.string({ error: 'must be a string, so quote it' });
const usesApi = { error: 'names an API object, which a static pod cannot use' };
const apiReference = z.null(usesApi).optional();

const name = z
  .string(required)
  .regex(/^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$/, { error: 'must consist of lower-case letters, digits, - and .' });

const container = z.object({
  name,
  image: z.string(required).min(1, required),
  command: z.array(quoted).nullish(),
  args: z.array(quoted).nullish(),
  env: z
    .array(
      z.object({
        name: z.string(required),
        value: quoted.nullish(),
        valueFrom: z.object({ secretKeyRef: apiReference, configMapKeyRef: apiReference }).nullish(),
      }),
    )
    .nullish(),
  envFrom: z.array(z.object({ secretRef: apiReference, configMapRef: apiReference })).nullish(),
  volumeMounts: z.array(z.object({ name })).nullish(),
});

const volume = z.object({ name, secret: apiReference, configMap: apiReference, persistentVolumeClaim: apiReference });
const noContainers = { error: 'must list a container' };

/** The fields whose mistakes are common. The kubelet checks the others, and `staticPod` rolls back what it rejects. */
const podSchema = z.object(
  {
    kind: z.literal('Pod', { error: 'must be Pod' }),
    apiVersion: z.literal('v1', { error: 'must be v1' }),
    metadata: z.object(
      { name, namespace: z.string().nullish(), annotations: z.record(z.string(), quoted).nullish() },
      { error: 'is missing' },
    ),
    spec: z.object(
      {
        containers: z.array(container, noContainers).min(1, noContainers),
        initContainers: z.array(container).nullish(),
        volumes: z.array(volume).nullish(),
        serviceAccountName: z.literal('', usesApi).nullish(),
      },
      { error: 'is missing' },
    ),
  },
  { error: 'is not a map' },
);

export type PodManifest = z.output<typeof podSchema>;

export const listPodContainers = ({ spec }: PodManifest): PodManifest['spec']['containers'] => [
  ...(spec.initContainers ?? []),
  ...spec.containers,
];

function checkPod(pod: PodManifest): readonly Diagnostic[] {
  const { metadata, spec } = pod;
  const volumes = (spec.volumes ?? []).map((each) => each.name);
  const mounts = new Set(
    listPodContainers(pod).flatMap(({ volumeMounts }) => (volumeMounts ?? []).map((each) => each.name)),
  );
  return [
    ...problemIf(metadata.namespace === 'kube-system' && staticPods.some((own) => own === metadata.name), {
      message: `kube-system/${metadata.name} is a pod of kubeadm`,
      fix: 'rename the pod; to change a control-plane pod, set kubeadm.pods or its flags',
    }),
    ...[...mounts]
      .filter((mount) => !volumes.includes(mount))
      .map((mount) => ({ message: `spec.volumes lacks ${mount}`, fix: 'add the volume, or remove its mount' })),
  ];
}

type ManifestResult =
  | { readonly pod: PodManifest; readonly problems: readonly [] }
  | { readonly pod?: undefined; readonly problems: readonly Diagnostic[] };

const failure = (message: string, fix: string): ManifestResult => ({ problems: [{ message, fix }] });

/** Returns the pod, or the reasons why the kubelet would not run this file beside those of kubeadm. */
export function validateManifest(fileName: string, text: string): ManifestResult {
  if (staticPods.some((own) => fileName === `${own}.yaml`))
    return failure('kubeadm writes this file', 'use another name; to change that pod, set kubeadm.pods or its flags');
  let documents: readonly unknown[];
  try {
    documents = [...manifestDocuments(text)];
  } catch (error) {
    const { message, details } = asKonvergeError(error);
    return failure(message, details.fix ?? 'correct the manifest');
  }
  const [document] = documents;
  if (documents.length !== 1)
    return failure(`has ${documents.length} YAML documents instead of one`, 'give each Pod a file of its own');
  if (typeof document === 'string') return failure('is not a manifest', 'to read it from a file, write !file PATH');
  const { data: pod, error } = podSchema.safeParse(document);
  if (pod === undefined) {
    // The other fields of another kind are not worth reporting.
    const issues = error.issues[0]?.path[0] === 'kind' ? error.issues.slice(0, 1) : error.issues;
    const fix = 'correct the Pod manifest';
    return { problems: issues.map(({ path, message }) => ({ message: `${path.join('.')} ${message}`.trim(), fix })) };
  }
  const problems = checkPod(pod);
  return problems.length === 0 ? { pod, problems: [] } : { problems };
}
