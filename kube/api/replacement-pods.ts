// Builds the pods that controllers and kubelets would create, for server-side dry runs.

import { z } from 'zod';
import type { Probe } from '../../lib/index.ts';
import { apiObjectsProbe } from './api-get.ts';
import type { ApiServer } from './kubectl.ts';

/** A pod for a dry run. */
export interface ReplacementPod {
  /** For example `ReplicaSet shop/web-5d4`. */
  readonly workload: string;
  readonly namespace: string;
  /** The flags with which kubectl impersonates the pod's creator. Policies often exempt it. */
  readonly creator: readonly string[];
  readonly manifest: object;
}

/** An object from which pods are created. `Pod` stands for a static pod. */
export interface Workload {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** The API group of each kind, and the service account in kube-system that creates its pods. */
const controllers: ReadonlyMap<string, { readonly api: string; readonly account: string }> = new Map([
  ['Deployment', { api: 'apis/apps/v1', account: 'replicaset-controller' }],
  ['ReplicaSet', { api: 'apis/apps/v1', account: 'replicaset-controller' }],
  ['StatefulSet', { api: 'apis/apps/v1', account: 'statefulset-controller' }],
  ['DaemonSet', { api: 'apis/apps/v1', account: 'daemon-set-controller' }],
  ['Job', { api: 'apis/batch/v1', account: 'job-controller' }],
  ['ReplicationController', { api: 'api/v1', account: 'replication-controller' }],
]);

function toPaths({ kind, namespace, name }: Workload): readonly string[] {
  const api = kind === 'Pod' ? 'api/v1' : controllers.get(kind)?.api;
  return api === undefined ? [] : [`/${api}/namespaces/${namespace}/${kind.toLowerCase()}s/${name}`];
}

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
const podMetadata = z.object({ labels: stringMap, annotations: stringMap });

/** The value of a variable may be a password, and the manifest becomes part of a script. */
const containers = z.array(
  z.looseObject({ env: z.array(z.object({ name: z.string(), valueFrom: z.unknown().optional() })).optional() }),
);

const podSpec = z.looseObject({
  containers,
  initContainers: containers.optional(),
  volumes: z.array(z.looseObject({ name: z.string() })).default([]),
});

const mirrorPodSchema = z.object({
  metadata: podMetadata.extend({ name: z.string(), namespace: z.string(), ownerReferences: z.unknown().optional() }),
  spec: podSpec.extend({ nodeName: z.string() }),
});

function fromMirrorPod(object: unknown): ReplacementPod {
  const { metadata, spec } = mirrorPodSchema.parse(object);
  return {
    workload: `static pod ${metadata.namespace}/${metadata.name}`,
    namespace: metadata.namespace,
    creator: [`--as=system:node:${spec.nodeName}`, '--as-group=system:nodes'],
    manifest: { apiVersion: 'v1', kind: 'Pod', metadata, spec },
  };
}

const controllerSchema = z.object({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.object({ name: z.string(), namespace: z.string(), uid: z.string() }),
  spec: z.object({
    template: z.object({ metadata: podMetadata.optional(), spec: podSpec }),
    volumeClaimTemplates: z.array(z.object({ metadata: z.object({ name: z.string() }) })).default([]),
  }),
});

/** Uses the template, because a running pod already has what the mutating webhooks add. */
function fromController(object: unknown): ReplacementPod {
  const { apiVersion, kind, metadata, spec } = controllerSchema.parse(object);
  const { name, namespace, uid } = metadata;
  const claims = spec.volumeClaimTemplates.map(({ metadata: claim }) => ({
    name: claim.name,
    persistentVolumeClaim: { claimName: `${claim.name}-${name}-0` },
  }));
  const volumes = spec.template.spec.volumes.filter((volume) => !claims.some((claim) => claim.name === volume.name));
  const owner = { apiVersion, kind: kind === 'Deployment' ? 'ReplicaSet' : kind, name, uid, controller: true };
  return {
    workload: `${kind} ${namespace}/${name}`,
    namespace,
    creator: [`--as=system:serviceaccount:kube-system:${controllers.get(kind)?.account}`],
    manifest: {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        ...spec.template.metadata,
        ...(kind === 'StatefulSet' ? { name: `${name}-0` } : { generateName: `${name}-` }),
        ownerReferences: [owner],
      },
      spec: { ...spec.template.spec, volumes: [...claims, ...volumes] },
    },
  };
}
