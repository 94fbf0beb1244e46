import { type AnyResource, asKonvergeError, type Resource, type Writer } from '../../lib/index.ts';
import { getAtPath, secondsOn, timedOut } from '../../lib/internal.ts';
import { conditionDidNotLast } from '../../lib/resources/unless.ts';
import {
  accessThrough,
  continueDaemonSets,
  finishRolloutsOf,
  hasDownNodes,
  type OwnedObjects,
} from '../api/stalled-rollout.ts';
import { withLayoutHint } from '../downloads/layout-hint.ts';
import { describeObject, isSameObject, isWorkload, type KubeObject } from '../manifests/kube-object.ts';
import { type ManifestState, manifestProbe } from '../manifests/manifest-probe.ts';
import { adminConf } from '../paths.ts';
import { pollWorkloads, readPodReasons } from './pod-reasons.ts';
import type { Addon } from './types.ts';

/** Whether the latest generation of a live workload is rolled out, by the rules of `kubectl rollout status`. */
export function isRolledOut(live: KubeObject): boolean {
  const count = (...path: string[]): number => Number(getAtPath(live, path) ?? 0);
  const status = (field: string): number => count('status', field);
  if (status('observedGeneration') < count('metadata', 'generation')) return false;
  const isDaemonSet = live.kind === 'DaemonSet';
  const desired = isDaemonSet ? status('desiredNumberScheduled') : count('spec', 'replicas');
  if (status(isDaemonSet ? 'numberAvailable' : 'availableReplicas') < desired) return false;
  if (getAtPath(live, ['spec', 'updateStrategy', 'type']) === 'OnDelete') return true;
  const updated = status(isDaemonSet ? 'updatedNumberScheduled' : 'updatedReplicas');
  if (live.kind === 'Deployment') return updated >= desired && status('replicas') === updated;
  return updated >= desired - count('spec', 'updateStrategy', 'rollingUpdate', 'partition');
}

/** Returns the workloads among `objects` that are missing or not rolled out. */
export const listUnready = (objects: readonly KubeObject[], state: ManifestState): readonly KubeObject[] =>
  objects
    .filter(isWorkload)
    .filter((object) => !state.objects.some((live) => isSameObject(object, live) && isRolledOut(live)));

/** Like `listUnready`. While a Node is down the counts cannot decide, so it finishes the rollouts and returns none. */
async function readUnready(host: Writer, owned: OwnedObjects, id: string): Promise<readonly KubeObject[]> {
  const probe = manifestProbe(adminConf, owned.objects);
  const state = probe.parse((await host.run(probe.script, { what: `wait until ${id}`, secret: true })).stdout);
  const unready = listUnready(owned.objects, state);
  const cluster = accessThrough(host, adminConf);
  if (unready.length === 0 || !(await hasDownNodes(cluster))) return unready;
  try {
    await finishRolloutsOf(cluster, { ...owned, objects: unready });
    return [];
  } catch (error) {
    throw asKonvergeError(error).with({ said: await describePods(host, unready) });
  }
}

/** Whether a DaemonSet has been changed, and may still have pods from before. */
function isUpdating(live: KubeObject): boolean {
  const count = (...path: string[]): number => Number(getAtPath(live, path) ?? 0);
  const generation = count('metadata', 'generation');
  const hasOldPods = count('status', 'updatedNumberScheduled') < count('status', 'desiredNumberScheduled');
  return generation > 1 && (count('status', 'observedGeneration') < generation || hasOldPods);
}

/** For an add-on with `wait: false`: keeps a Node that is down from stopping the updates of its DaemonSets. */
export function daemonSetsContinued(
  { name, timeout: seconds }: Addon,
  objects: readonly KubeObject[],
): AnyResource | undefined {
  const daemonSets = objects.filter((object) => isWorkload(object) && object.kind === 'DaemonSet');
  if (daemonSets.length === 0) return undefined;
  const hasUpdate = (state: ManifestState): boolean =>
    state.objects.some((live) => daemonSets.some((object) => isSameObject(object, live)) && isUpdating(live));
  const owned = { objects, namespace: 'default', seconds };
  const rollout: Resource<ManifestState> = {
    kind: 'rollout',
    id: `${name} past Nodes that are down`,
    effect: 'wait',
    probe: manifestProbe(adminConf, objects),
    diff: (state, prior) => (prior.changed(rollout) || !hasUpdate(state) ? [] : [{ path: 'continue' }]),
    apply: (host) => continueDaemonSets(accessThrough(host, adminConf), owned),
  };
  return rollout;
}

/** Waits for the workloads among `objects`. It has the probe of their `manifest`, and so costs nothing if they are ready. */
export function waitForWorkloads(
  { name, timeout: seconds }: Addon,
  objects: readonly KubeObject[],
): AnyResource | undefined {
  const workloads = objects.filter(isWorkload);
  if (workloads.length === 0) return undefined;
  const id = `the workloads of ${name} are ready`;
  const wait: Resource<ManifestState> = {
    kind: 'gate',
    id,
    effect: 'wait',
    traits: { notConverged: conditionDidNotLast },
    probe: manifestProbe(adminConf, objects),
    diff: (state, prior) =>
      prior.changed(wait) || listUnready(workloads, state).length === 0 ? [] : [{ path: 'wait' }],
    async apply(host) {
      const isDone = (found: readonly KubeObject[]): boolean => found.length === 0;
      const owned = { objects: workloads, namespace: 'default', seconds };
      const { value: unready, seconds: waited } = await pollWorkloads(() => readUnready(host, owned, id), {
        host: host.host,
        isDone,
        seconds,
        readReasons: (found) => describePods(host, found),
      });
      if (isDone(unready)) return;
      const error = timedOut(
        `timed out after ${secondsOn(host.host, waited)} s waiting for ${unready.map(describeObject).join(', ')}`,
        {
          said: await describePods(host, unready),
          fix: `check the pods with \`kubectl describe\`; if they only start slowly, raise the timeout of the add-on ${name}`,
        },
      );
      throw withLayoutHint(error);
    },
  };
  return wait;
}

const describePods = (host: Writer, workloads: readonly KubeObject[]): Promise<string> =>
  readPodReasons(
    async (probe) => probe.parse((await host.run(probe.script, { what: 'list the pods', secret: true })).stdout),
    workloads.map(({ metadata }) => metadata),
  );
