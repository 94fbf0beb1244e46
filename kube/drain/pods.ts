// What a drain needs to know about a pod.

import { z } from 'zod';

/** Identifies the controller of a pod. */
export interface Controller {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export interface PodSummary {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly node: string;
  readonly createdAt: number;
  readonly labels: Readonly<Record<string, string>>;
  /** The owner that controls it. That of a static pod is its `Node`. */
  readonly controller: Controller | undefined;
  /** Whether it is the mirror of a static pod. */
  readonly isStatic: boolean;
  readonly isFinished: boolean;
  /** Finished, and not waiting for its kubelet, which confirms a deletion after it has unmounted the volumes. */
  readonly isReleased: boolean;
  readonly isPending: boolean;
  readonly isUnschedulable: boolean;
  readonly isTerminating: boolean;
  /** Ready, and not terminating. */
  readonly isReady: boolean;
  readonly readySince: number;
  readonly restarts: number;
  /** Whether a container cannot start, as with `ImagePullBackOff`. */
  readonly isFailing: boolean;
  /** Whether it runs to completion, like the pod of a Job or of a CI system. */
  readonly canEnd: boolean;
  /** Whether it can be scheduled on a cordoned Node. */
  readonly toleratesCordon: boolean;
  /** Whether it has an `emptyDir` volume, whose data an eviction deletes. */
  readonly hasEmptyDir: boolean;
  /** The names of its PersistentVolumeClaims. */
  readonly claims: readonly string[];
  /** How long its containers may take to stop. */
  readonly graceSeconds: number;
  /** When the grace period of a terminating pod ends. */
  readonly graceEnd: string | undefined;
  readonly finalizers: readonly string[];
}

const text = z.string().optional();
const listOf = <Shape extends z.ZodRawShape>(shape: Shape) => z.array(z.object(shape)).default([]);

const podSchema = z.object({
  metadata: z.object({
    namespace: z.string(),
    name: z.string(),
    uid: z.string(),
    creationTimestamp: text,
    deletionTimestamp: text,
    deletionGracePeriodSeconds: z.number().default(0),
    annotations: z.object({ 'kubernetes.io/config.mirror': text }).default({}),
    labels: z.record(z.string(), z.string()).default({}),
    finalizers: z.array(z.string()).default([]),
    ownerReferences: listOf({
      apiVersion: z.string(),
      kind: z.string(),
      name: z.string(),
      controller: z.boolean().optional(),
    }),
  }),
  spec: z.object({
    nodeName: z.string().default(''),
    restartPolicy: z.string().default('Always'),
    activeDeadlineSeconds: z.number().optional(),
    terminationGracePeriodSeconds: z.number().default(0),
    tolerations: listOf({ key: text, effect: text }),
    volumes: listOf({
      emptyDir: z.unknown().optional(),
      persistentVolumeClaim: z.object({ claimName: z.string() }).optional(),
    }),
  }),
  status: z.object({
    phase: text,
    conditions: listOf({ type: text, status: text, lastTransitionTime: z.string().nullish() }),
    containerStatuses: listOf({
      restartCount: z.number(),
      state: z.object({ waiting: z.object({ reason: text }).optional() }),
    }),
  }),
});

/**
 * The owners of pods that run to completion: Jobs, Argo Workflows, Tekton and Spark. The restart policy alone does not
 * tell, because Longhorn and KubeVirt give `Never` to pods that run until they are evicted.
 */
const batchKinds = /Job$|^(?:Workflow|TaskRun|SparkApplication|Pod)$/;

const cordonTaint = 'node.kubernetes.io/unschedulable';

function parsePod(object: unknown): PodSummary {
  const { metadata, spec, status } = podSchema.parse(object);
  const { namespace, name, uid, labels, finalizers, deletionTimestamp } = metadata;
  const owner = metadata.ownerReferences.find(({ controller }) => controller === true);
  const findCondition = (type: string) => status.conditions.find((condition) => condition.type === type);
  const isBatch = owner === undefined || batchKinds.test(owner.kind);
  const isFinished = status.phase === 'Succeeded' || status.phase === 'Failed';
  return {
    namespace,
    name,
    uid,
    node: spec.nodeName,
    createdAt: Date.parse(metadata.creationTimestamp ?? ''),
    labels,
    controller: owner && { apiVersion: owner.apiVersion, kind: owner.kind, namespace, name: owner.name },
    isStatic: metadata.annotations['kubernetes.io/config.mirror'] !== undefined,
    isFinished,
    isReleased: isFinished && metadata.deletionGracePeriodSeconds === 0,
    isPending: status.phase === 'Pending',
    isUnschedulable: findCondition('PodScheduled')?.status === 'False',
    isTerminating: deletionTimestamp !== undefined,
    isReady: findCondition('Ready')?.status === 'True' && deletionTimestamp === undefined,
    readySince: Date.parse(findCondition('Ready')?.lastTransitionTime ?? ''),
    restarts: Math.max(0, ...status.containerStatuses.map(({ restartCount }) => restartCount)),
    isFailing: status.containerStatuses.some(({ state }) => /BackOff|Err/.test(state.waiting?.reason ?? '')),
    canEnd: spec.activeDeadlineSeconds !== undefined || (isBatch && spec.restartPolicy !== 'Always'),
    toleratesCordon: spec.tolerations.some(
      ({ key = cordonTaint, effect = 'NoSchedule' }) => key === cordonTaint && effect === 'NoSchedule',
    ),
    hasEmptyDir: spec.volumes.some(({ emptyDir }) => emptyDir !== undefined),
    claims: spec.volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []),
    graceSeconds: spec.terminationGracePeriodSeconds,
    graceEnd: deletionTimestamp,
    finalizers,
  };
}

const listSchema = z.object({ items: z.array(z.unknown()) });

/** Returns the pods of a list that are not released. */
export const parsePods = (list: unknown): readonly PodSummary[] =>
  listSchema
    .parse(list)
    .items.map(parsePod)
    .filter(({ isReleased }) => !isReleased);

export const qualifiedName = ({ namespace, name }: { readonly namespace: string; readonly name: string }): string =>
  `${namespace}/${name}`;

/** Operators have kinds of the same name. */
export const isDaemonSet = (controller: Controller | undefined): boolean =>
  controller?.apiVersion === 'apps/v1' && controller.kind === 'DaemonSet';

export const isDeployment = ({ apiVersion, kind }: Controller): boolean =>
  apiVersion === 'apps/v1' && kind === 'Deployment';

/** Whether the pod must leave a drained Node. Static pods and the running pods of DaemonSets belong to the Node. */
export const isDrainable = ({ controller, isStatic, isFinished }: PodSummary): boolean =>
  !isStatic && (isFinished || !isDaemonSet(controller));

/** Whether the pod has no controller that would recreate it. */
export const isUnmanaged = ({ controller }: PodSummary): boolean => controller === undefined;

/**
 * Calico's Typha tolerates every taint, so its pod on a Node that is down is never replaced, and its budget stays
 * exhausted. Pods keep their network without it, so a drain may leave it on the Node.
 */
export const isTypha = ({ labels, toleratesCordon }: PodSummary): boolean =>
  toleratesCordon && labels['k8s-app'] === 'calico-typha';

/** Returns the workload of which the pod is a replica. The ReplicaSets of a Deployment count as one. */
export function findWorkload({ controller, labels, canEnd }: PodSummary): Controller | undefined {
  if (controller === undefined || controller.kind === 'Node' || canEnd) return undefined;
  const suffix = `-${labels['pod-template-hash']}`;
  if (controller.kind !== 'ReplicaSet' || !isBuiltIn(controller) || !controller.name.endsWith(suffix))
    return controller;
  return { ...controller, kind: 'Deployment', name: controller.name.slice(0, -suffix.length) };
}

/** Returns a name such as `StatefulSet shop/db`. */
export const workloadName = (workload: Controller): string => `${workload.kind} ${qualifiedName(workload)}`;

/** Returns the name of the pod's workload, or '' if it is not a replica. */
export function workloadNameOf(pod: PodSummary): string {
  const workload = findWorkload(pod);
  return workload === undefined ? '' : workloadName(workload);
}

const builtInKinds = new Set([
  'apps/v1 DaemonSet',
  'apps/v1 Deployment',
  'apps/v1 ReplicaSet',
  'apps/v1 StatefulSet',
  'batch/v1 Job',
  'v1 ReplicationController',
]);

/** Whether Kubernetes itself creates the pods of this owner. An operator may name any object, such as a claim. */
export const isBuiltIn = ({ apiVersion, kind }: Controller): boolean => builtInKinds.has(`${apiVersion} ${kind}`);

/** Says why a terminating or finished pod has not left its Node. */
export function describeTermination({ isFinished, graceEnd, finalizers }: PodSummary): string {
  if (isFinished) return 'waiting for its kubelet to unmount its volumes';
  return `terminating, with a grace period until ${graceEnd}${finalizers.length === 0 ? '' : ` and the finalizers ${finalizers.join(' ')}`}`;
}
