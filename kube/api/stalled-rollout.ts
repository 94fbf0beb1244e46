// Continues rollouts past Nodes that are down, by the steps of rollout-plan.ts. It never forces the deletion of a pod.

import { asKonvergeError, lines, type Resource, type Script, sh, type Writer } from '../../lib/index.ts';
import { groupBy, pollUntil, secondsOn, timedOut } from '../../lib/internal.ts';
import { isWorkload, type KubeObject } from '../manifests/kube-object.ts';
import { withExplanation } from './explain.ts';
import { type ApiServer, defineKubectl, probeKubectl } from './kubectl.ts';
import { conditionField, kindRows, listingProbe, parseRows, type Rows } from './listing.ts';
import { nodeReadyRows, printNodes } from './nodes.ts';
import {
  findStalledPods,
  listDownNodes,
  planRollout,
  type RolloutPod,
  type RolloutStep,
  rolloutKinds,
  rolloutRows,
  type WorkloadName,
} from './rollout-plan.ts';

/** How to reach the cluster. */
export interface ClusterAccess {
  readonly host: Omit<Writer, 'upload'>;
  /** Defines the shell function `k`. */
  readonly kubectl: Script;
}

/** Reaches the cluster through the server in a kubeconfig on the host. */
export const accessThrough = (host: ClusterAccess['host'], kubeconfig: string): ClusterAccess => ({
  host,
  kubectl: sh`k() { ${probeKubectl(kubeconfig)} "$@"; }`,
});

interface Rollouts {
  readonly namespace: string;
  readonly workloads: readonly WorkloadName[];
  /** The maximum time without progress. */
  readonly seconds: number;
  /** See `RolloutPolicy`. Default: false. */
  readonly isStateless?: boolean;
}

/** After a failure, kubectl may have listed only some kinds. The only row is then `Error`, with its message. */
async function readRows({ host, kubectl }: ClusterAccess, script: Script, what: string): Promise<Rows> {
  const { code, stdout, stderr } = await host.run(
    sh`${kubectl}
${script}`,
    { what, okCodes: [0, 1, 124] },
  );
  const reason = stderr.toString('utf8').trim().split('\n').at(-1) || 'kubectl timed out';
  return parseRows(code === 0 ? stdout : Buffer.from(`Error|${reason}`));
}

export async function hasDownNodes(cluster: ClusterAccess): Promise<boolean> {
  const getRows = await readRows(
    cluster,
    printNodes({ output: `jsonpath=${nodeReadyRows()}` }),
    'list the Nodes that are down',
  );
  return listDownNodes(getRows).length > 0;
}

const readRollouts = (cluster: ClusterAccess, namespace: string): Promise<Rows> =>
  readRows(
    cluster,
    sh`date '+Clock|%s' && k -n ${namespace} get ${rolloutKinds.join(',')} -o ${`jsonpath=${rolloutRows}`}`,
    `wait for the rollouts in ${namespace}`,
  );

/** The scheduler may choose a Node that is down again, and each attempt leaves a terminating pod there. */
const maxEvictions = 3;

/** Continues the rollouts until they are finished on all Nodes that are up. @throws TimedOut */
export async function finishRollouts(cluster: ClusterAccess, rollouts: Rollouts): Promise<void> {
  const { namespace, workloads, seconds, isStateless = false } = rollouts;
  const taken: { readonly name: string; readonly step: RolloutStep }[] = [];
  const listTaken = (name: string, type: RolloutStep['type']) =>
    taken.filter((entry) => entry.name === name && entry.step.type === type);
  async function observe() {
    const getRows = await readRollouts(cluster, namespace);
    const plans = workloads.map(({ kind, name }) => {
      const mayEvict = listTaken(name, 'evict').length < maxEvictions;
      const { step, ...plan } = planRollout(getRows, { kind, name }, { isStateless, mayEvict });
      const isRepeated = step?.type === 'unlabel' && listTaken(name, step.type).length > 0;
      return { ...plan, kind, name, step: isRepeated ? undefined : step };
    });
    // A DaemonSet's new pods may need a Deployment, such as the operator of a network plugin.
    const next = plans.find(({ step }) => step && step.type !== 'replace') ?? plans.find(({ step }) => step);
    const unfinished = plans.filter(({ pending }) => pending !== undefined);
    return { next, unfinished, outdated: plans.reduce((sum, plan) => sum + plan.outdated, 0) };
  }
  for (let fewest = Number.POSITIVE_INFINITY; ;) {
    const limit = fewest;
    const { next, unfinished, outdated } = await pollUntil(observe, {
      host: cluster.host.host,
      isDone: (state) => state.unfinished.length === 0 || state.next !== undefined || state.outdated < limit,
      seconds,
    });
    if (unfinished.length === 0) return;
    if (next?.step !== undefined) {
      taken.push({ name: next.name, step: next.step });
      await takeStep(cluster, rollouts, next.step);
    } else if (outdated >= limit) {
      const reasons = unfinished.map(({ kind, name, pending }) => `${kind} ${namespace}/${name} ${pending}`);
      throw rolloutTimedOut(cluster, rollouts, reasons.join('; '));
    }
    fewest = Math.min(fewest, outdated);
  }
}

const rolloutTimedOut = ({ host }: ClusterAccess, { namespace, seconds }: Rollouts, reason: string) =>
  timedOut(`timed out after ${secondsOn(host.host, seconds)} s in a rollout past Nodes that are down: ${reason}`, {
    fix: `run \`kubectl -n ${namespace} get pods -o wide\`, then \`describe\` and \`logs\` for the pods that are not Ready; recover the Nodes that are down, or remove them`,
  });

async function takeStep(cluster: ClusterAccess, rollouts: Rollouts, step: RolloutStep): Promise<void> {
  const k = sh`k -n ${rollouts.namespace}`;
  async function run(what: string, script: Script): Promise<void> {
    await cluster.host.run(lines(cluster.kubectl, script), { what });
    cluster.host.reportChange?.({ path: `${what}, to continue past Nodes that are down` });
  }
  if (step.type === 'scale') {
    // The Deployment's controller never scales an old ReplicaSet up again.
    const size = JSON.stringify({ spec: { replicas: step.from - 1 } });
    await run(`scale down ${step.replicaSet}`, sh`${k} patch ${step.replicaSet} --type merge -p ${size}`);
    return;
  }
  for (const pod of step.pods) {
    if (step.type === 'unlabel') {
      // The Deployment's controller watches its ReplicaSets, but not the labels of their pods.
      const script = sh`${k} label pod ${pod.name} ${`${step.label}-`} &&
${k} annotate --overwrite ${pod.owner} konverge/sync="$(date +%s)"-${pod.name}`;
      await run(`stop waiting for the pod ${pod.name} on ${pod.node}`, script);
      continue;
    }
    await run(
      `delete the pod ${pod.name} on ${pod.node}`,
      sh`${k} delete pod ${pod.name} --ignore-not-found --wait=false`,
    );
    if (step.type === 'replace') await awaitReplacement(cluster, rollouts, pod);
  }
}

/** Polls only the pod's Node, because a full listing is slow in a large cluster. */
async function awaitReplacement(cluster: ClusterAccess, rollouts: Rollouts, old: RolloutPod): Promise<void> {
  const { namespace, seconds } = rollouts;
  const podRows = kindRows('Pod', [
    '{.metadata.ownerReferences[0].kind}/{.metadata.ownerReferences[0].name}',
    `${conditionField('Ready')}{.metadata.deletionTimestamp}`,
  ]);
  const script = sh`k -n ${namespace} get pods --field-selector spec.nodeName=${old.node} -o ${`jsonpath=${podRows}`}`;
  async function isReplaced(): Promise<boolean> {
    const getRows = await readRows(cluster, script, `wait for the pod of ${old.owner} on ${old.node}`);
    return getRows('Pod').some(([owner, ready]) => owner === old.owner && ready === 'True');
  }
  if (await pollUntil(isReplaced, { host: cluster.host.host, isDone: (isDone) => isDone, seconds })) return;
  throw rolloutTimedOut(cluster, rollouts, `the new pod of ${old.owner} on ${old.node} is not Ready`);
}

/** The workloads of a manifest or a chart. */
export interface OwnedObjects {
  readonly objects: readonly KubeObject[];
  /** That of the objects that name none. */
  readonly namespace: string;
  readonly seconds: number;
}

const toRollouts = ({ objects, namespace: fallback, seconds }: OwnedObjects): readonly Rollouts[] =>
  [...groupBy(objects.filter(isWorkload), ({ metadata }) => metadata.namespace || fallback)].map(
    ([namespace, own]) => ({
      namespace,
      workloads: own.map(({ kind, metadata: { name } }) => ({ kind, name })),
      seconds,
    }),
  );

/** `finishRollouts` for the workloads among some objects. */
export async function finishRolloutsOf(cluster: ClusterAccess, owned: OwnedObjects): Promise<void> {
  for (const rollouts of toRollouts(owned)) await finishRollouts(cluster, rollouts);
}

/**
 * For objects that nobody waits for. It continues only the DaemonSets that would otherwise keep outdated pods, and leaves
 * a rollout that does not progress to the later checks.
 */
export async function continueDaemonSets(cluster: ClusterAccess, owned: OwnedObjects): Promise<void> {
  if (!owned.objects.some(({ kind }) => kind === 'DaemonSet') || !(await hasDownNodes(cluster))) return;
  for (const rollouts of toRollouts(owned)) {
    const getRows = await readRollouts(cluster, rollouts.namespace);
    if (!rollouts.workloads.some(({ name }) => findStalledPods(getRows, name).length > 0)) continue;
    await finishRollouts(cluster, rollouts).catch((error: unknown) => {
      if (asKonvergeError(error).code !== 'TimedOut') throw error;
    });
  }
}

interface DaemonSets {
  readonly namespace: string;
  readonly names: readonly string[];
  /** How long a new pod may take to become Ready. */
  readonly seconds: number;
  /** Set under `--check`, to list a rollout that is already held up. A run reports each pod that it deletes. */
  readonly check?: boolean;
}

/**
 * Continues the rolling updates of DaemonSets past Nodes that are down. The controller replaces the remaining pods when
 * their Nodes return.
 */
export function rolledPastDownNodes(
  { namespace, names, seconds, check }: DaemonSets,
  api: ApiServer,
): Resource<readonly RolloutPod[]> {
  const listing = { api, namespace, kinds: ['nodes', 'daemonsets', 'controllerrevisions', 'pods'], rows: rolloutRows };
  const resource: Resource<readonly RolloutPod[]> = {
    kind: 'rollout',
    // It completes the change of the DaemonSet, which is what a plan lists.
    ...(check !== true && { effect: 'wait' }),
    id: `${names.join(', ')} past Nodes that are down`,
    probe: listingProbe('stalled-pods', listing, (getRows) => names.flatMap((name) => findStalledPods(getRows, name))),
    diff: (pods) =>
      pods.map(({ name, node }) => ({
        path: `pod on ${node}`,
        from: name,
        to: 'replaced',
        dependsOn: 'its controller',
      })),
    async apply(host, pods) {
      const stalled = names.filter((name) => pods.some(({ owner }) => owner === `DaemonSet/${name}`));
      if (stalled.length === 0) return;
      const workloads = stalled.map((name) => ({ kind: 'DaemonSet', name }));
      await finishRollouts({ host, kubectl: defineKubectl(api) }, { namespace, workloads, seconds });
    },
  };
  return withExplanation(resource, api, () => ({ namespace, names }));
}
