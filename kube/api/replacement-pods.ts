// Builds the pods that controllers and kubelets would create, for server-side dry runs.

import { z } from 'zod';
import type { Probe } from '../../lib/index.ts';
import { apiObjectsProbe, objectPath } from './api-get.ts';
import type { ApiServer } from './kubectl.ts';

/** A pod for a dry run. */
export interface ReplacementPod {
  /** For example `ReplicaSet shop/web-5d4`. */
  readonly workload: string;
  readonly namespace: string;
  /** The headers that impersonate the pod's creator. Policies often exempt it. */
  readonly creator: readonly string[];
  /** Its environment variables may hold secrets. */
  readonly manifest: object;
  /** False if the real pods differ in a way that a policy may depend on. */
  readonly isExact: boolean;
}

/** An object from which pods are created. `Pod` stands for a static pod. */
export interface Workload {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** The service account in kube-system that creates the pods of each kind. */
const controllerAccounts: ReadonlyMap<string, string> = new Map([
  ['Deployment', 'replicaset-controller'],
  ['ReplicaSet', 'replicaset-controller'],
  ['StatefulSet', 'statefulset-controller'],
  ['DaemonSet', 'daemon-set-controller'],
  ['Job', 'job-controller'],
  ['ReplicationController', 'replication-controller'],
]);

const toPaths = (workload: Workload): readonly string[] =>
  workload.kind === 'Pod' || controllerAccounts.has(workload.kind) ? [objectPath(workload)] : [];

/** Reads one pod for each workload. It skips missing workloads and custom kinds, whose pods cannot be predicted. */
export const replacementPodsProbe = (
  api: ApiServer,
  workloads: readonly Workload[],
): Probe<readonly ReplacementPod[]> =>
  apiObjectsProbe('replacement-pods', api, [...new Set(workloads.flatMap(toPaths))], (objects) =>
    objects.map((object) => (kindSchema.parse(object).kind === 'Pod' ? fromMirrorPod(object) : fromController(object))),
  );

const kindSchema = z.object({ kind: z.string() });
const stringMap = z.record(z.string(), z.string()).optional();
const podMetadata = z.object({ labels: stringMap, annotations: stringMap, finalizers: z.array(z.string()).optional() });

const podSpec = z.looseObject({ volumes: z.array(z.looseObject({ name: z.string() })).default([]) });

const mirrorPodSchema = z.object({
  metadata: podMetadata.extend({ name: z.string(), namespace: z.string(), ownerReferences: z.unknown().optional() }),
  spec: podSpec.extend({ nodeName: z.string() }),
});

function fromMirrorPod(object: unknown): ReplacementPod {
  const { metadata, spec } = mirrorPodSchema.parse(object);
  return {
    workload: `static pod ${metadata.namespace}/${metadata.name}`,
    namespace: metadata.namespace,
    creator: [`Impersonate-User: system:node:${spec.nodeName}`, 'Impersonate-Group: system:nodes'],
    manifest: { apiVersion: 'v1', kind: 'Pod', metadata, spec },
    isExact: true,
  };
}

const controllerSchema = z.object({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.object({ name: z.string(), namespace: z.string(), uid: z.string() }),
  spec: z.object({
    template: z.object({ metadata: podMetadata.optional(), spec: podSpec }),
    volumeClaimTemplates: z.array(z.object({ metadata: z.object({ name: z.string() }) })).default([]),
    serviceName: z.string().optional(),
    ordinals: z.object({ start: z.number().default(0) }).optional(),
    completionMode: z.string().optional(),
  }),
});

type Controller = z.output<typeof controllerSchema>;

/** What a controller adds to its template. */
interface Additions {
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly spec?: object;
}

/** A policy can require the label of a revision, but cannot know its value. */
const revision = '1';

function findAdditions({ kind, metadata, spec }: Controller): Additions {
  if (kind === 'Deployment') return { labels: { 'pod-template-hash': revision } };
  if (kind === 'DaemonSet')
    return { labels: { 'controller-revision-hash': revision, 'pod-template-generation': revision } };
  if (kind !== 'StatefulSet') return {};
  const index = String(spec.ordinals?.start ?? 0);
  const name = `${metadata.name}-${index}`;
  const claims = spec.volumeClaimTemplates.map(({ metadata: claim }) => ({
    name: claim.name,
    persistentVolumeClaim: { claimName: `${claim.name}-${name}` },
  }));
  const volumes = spec.template.spec.volumes.filter((volume) => !claims.some((claim) => claim.name === volume.name));
  return {
    name,
    labels: {
      'statefulset.kubernetes.io/pod-name': name,
      'apps.kubernetes.io/pod-index': index,
      'controller-revision-hash': `${metadata.name}-${revision}`,
    },
    spec: { hostname: name, subdomain: spec.serviceName, volumes: [...claims, ...volumes] },
  };
}

/** Uses the template, because a running pod already has what the mutating webhooks add. */
function fromController(object: unknown): ReplacementPod {
  const controller = controllerSchema.parse(object);
  const { apiVersion, kind } = controller;
  const { name, namespace, uid } = controller.metadata;
  const { template, completionMode } = controller.spec;
  const added = findAdditions(controller);
  const owner = { apiVersion, kind: kind === 'Deployment' ? 'ReplicaSet' : kind, name, uid, controller: true };
  return {
    workload: `${kind} ${namespace}/${name}`,
    namespace,
    creator: [`Impersonate-User: system:serviceaccount:kube-system:${controllerAccounts.get(kind)}`],
    manifest: {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        ...template.metadata,
        name: added.name,
        generateName: `${name}-`,
        labels: { ...template.metadata?.labels, ...added.labels },
        ownerReferences: [owner],
      },
      spec: { ...template.spec, ...added.spec },
    },
    // The owner of a Deployment's pod does not exist, and the pod of an indexed Job has no index.
    isExact: kind !== 'Deployment' && completionMode !== 'Indexed',
  };
}
