import { z } from 'zod';
import type { ApiServer } from './api-server.ts';

// Builds a Node and its pods on a real API server. Its kubelet and the controllers of its budgets are a stub.

const owners = {
  ReplicaSet: 'apps/v1 ReplicaSet',
  StatefulSet: 'apps/v1 StatefulSet',
  DaemonSet: 'apps/v1 DaemonSet',
  'deleted DaemonSet': 'apps/v1 DaemonSet',
  'custom DaemonSet': 'example.com/v1 DaemonSet',
  Job: 'batch/v1 Job',
  'short Job': 'batch/v1 Job',
  operator: 'example.com/v1 Database',
  claim: 'v1 PersistentVolumeClaim',
  Typha: 'apps/v1 ReplicaSet',
  Node: 'v1 Node',
  static: 'v1 Node',
  'static without an owner': '',
  none: '',
  'none, short': '',
};

/** The first value of each is the default. */
export const podTraits = {
  owner: Object.keys(owners),
  phase: ['Ready', 'unready', 'Pending', 'Succeeded', 'Failed', 'terminating', 'unmounting'],
  budget: ['none', 'open', 'closed', 'two', 'opens after the Jobs'],
  volume: ['none', 'emptyDir', 'claim', 'claim that stays mounted'],
  finalizer: ['none', 'permanent'],
  history: ['none', 'lost a replica in an earlier drain'],
};
export type PodTraits = Record<keyof typeof podTraits, string>;

/** `mounted`: finished, with a mounted volume. `released`: only the object is left. */
export type PodState = 'running' | 'mounted' | 'released' | 'gone';

const podSchema = z.object({
  metadata: z.object({ deletionGracePeriodSeconds: z.number().optional() }),
  status: z.object({ phase: z.string() }),
});

const isFinished = (phase: string) => phase === 'Succeeded' || phase === 'Failed';
const containers = [{ name: 'a', image: 'a' }];
const budgetStatus = (allowed: number) => ({
  status: {
    observedGeneration: 1,
    expectedPods: 2,
    desiredHealthy: 2,
    currentHealthy: 1 + 2 * allowed,
    disruptionsAllowed: allowed,
  },
});

/** The Node has a namespace of the same name. Its pods are `pod-0`, `pod-1` and so on; the first must be an ordinary one. */
export async function createDrainNode(server: ApiServer, node: string, traits: readonly PodTraits[]) {
  const path = (group: string, rest: string) => `/${group}/v1/namespaces/${node}/${rest}`;
  const budgets = path('apis/policy', 'poddisruptionbudgets');
  const pods = traits.map((each, i) => ({ ...each, name: `pod-${i}` }));
  type Pod = (typeof pods)[number];
  const mounted = new Set(pods.filter(({ volume, phase }) => volume.startsWith('claim') && !isFinished(phase)));
  const reportVolumes = () =>
    server.call('PATCH', `/api/v1/nodes/${node}/status`, {
      status: { volumesInUse: [...mounted].map(({ name }) => `kubernetes.io/csi/stub^${name}`) },
    });
  const setStatus = ({ name }: Pod, phase: string, isReady = false) =>
    server.call('PATCH', path('api', `pods/${name}/status`), {
      status: {
        phase,
        conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: '2020-01-01T00:00:00Z' }],
      },
    });

  async function createClaim(name: string) {
    const [volumeName, accessModes, size] = [`${node}-${name}`, ['ReadWriteOnce'], { storage: '1Gi' }];
    await server.call('POST', '/api/v1/persistentvolumes', {
      metadata: { name: volumeName },
      spec: { accessModes, capacity: size, csi: { driver: 'stub', volumeHandle: name } },
    });
    await server.call('POST', path('api', 'persistentvolumeclaims'), {
      metadata: { name },
      spec: { accessModes, volumeName, resources: { requests: size } },
    });
  }

  async function recordEarlierDrain(workload: { name: string }) {
    const workloads = [{ ...workload, namespace: node, ready: 2, evicted: 1, isSpread: true }];
    const earlier = `${node}-before-${workload.name}`;
    const record = { version: 1, node: earlier, at: new Date().toISOString(), staysCordoned: false, workloads };
    await server.call('POST', '/api/v1/namespaces/kube-system/configmaps', {
      metadata: { name: `konverge-drain-${earlier}`, labels: { 'konverge/drain': 'true' } },
      data: { record: JSON.stringify(record) },
    });
  }

  async function createPod(pod: Pod) {
    const { name, owner, phase, budget, volume } = pod;
    const [apiVersion, kind] = new Map(Object.entries(owners)).get(owner)?.split(' ') ?? [];
    const controller = { apiVersion, kind, name };
    const labels = { app: name, ...(owner === 'Typha' && { 'k8s-app': 'calico-typha' }) };
    const selector = { matchLabels: labels };
    if (apiVersion === 'apps/v1' && owner !== 'deleted DaemonSet') {
      const spec = { replicas: 2, selector, template: { metadata: { labels }, spec: { containers } } };
      await server.call('POST', path('apis/apps', `${kind?.toLowerCase()}s`), { metadata: { name }, spec });
    }
    if (volume.startsWith('claim') || owner === 'claim') await createClaim(name);
    if (kind && pod.history !== 'none') await recordEarlierDrain(controller);
    const source = volume === 'emptyDir' ? { emptyDir: {} } : { persistentVolumeClaim: { claimName: name } };
    await server.call('POST', path('api', 'pods'), {
      metadata: {
        name,
        labels,
        annotations: owner.startsWith('static') ? { 'kubernetes.io/config.mirror': name } : {},
        finalizers: pod.finalizer === 'none' ? [] : ['example.com/keep'],
        ownerReferences: kind ? [{ ...controller, uid: name, controller: true }] : [],
      },
      spec: {
        nodeName: node,
        containers,
        restartPolicy: /Job|short/.test(owner) ? 'Never' : 'Always',
        tolerations: owner === 'Typha' ? [{ operator: 'Exists' }] : [],
        volumes: volume === 'none' ? [] : [{ name: 'data', ...source }],
      },
    });
    await setStatus(pod, isFinished(phase) || phase === 'Pending' ? phase : 'Running', phase === 'Ready');
    if (phase === 'terminating' || phase === 'unmounting') await server.call('DELETE', path('api', `pods/${name}`));
    if (phase === 'unmounting') await setStatus(pod, 'Succeeded');
    for (const each of { none: [], two: [name, `${name}-b`] }[budget] ?? [name]) {
      await server.call('POST', budgets, { metadata: { name: each }, spec: { selector, minAvailable: 2 } });
      await server.call('PATCH', `${budgets}/${each}/status`, budgetStatus(Number(['open', 'two'].includes(budget))));
    }
  }

  async function observe() {
    const items = await Promise.all(pods.map(({ name }) => server.call('GET', path('api', `pods/${name}`))));
    return pods.map((pod, i) => {
      const live = podSchema.optional().parse(items[i]);
      let state: PodState = live === undefined ? 'gone' : 'released';
      if (mounted.has(pod)) state = 'mounted';
      if (live !== undefined && !isFinished(live.status.phase)) state = 'running';
      return { pod, state, isDeleted: Boolean(live?.metadata.deletionGracePeriodSeconds) };
    });
  }

  const closed = new Set(pods.filter(({ budget }) => budget === 'opens after the Jobs'));

  /** Takes each pod one step further, in a kubelet's order: report the final phase, unmount, and confirm the deletion. */
  async function step() {
    const all = await observe();
    // Nothing else happens until the drain has listed the pods and has evicted the first.
    for (const { pod, state, isDeleted } of all[0]?.state === 'gone' ? all : all.slice(0, 1)) {
      if (state === 'running' && (isDeleted || pod.owner.includes('short'))) await setStatus(pod, 'Succeeded');
      if (state === 'mounted' && pod.volume === 'claim' && mounted.delete(pod)) await reportVolumes();
      if (state === 'released' && isDeleted)
        await server.call('DELETE', path('api', `pods/${pod.name}?gracePeriodSeconds=0`));
    }
    if (all.some(({ pod, state }) => pod.owner.endsWith('Job') && state === 'running')) return;
    for (const { name } of closed) await server.call('PATCH', `${budgets}/${name}/status`, budgetStatus(1));
    closed.clear();
  }

  await server.call('POST', '/api/v1/namespaces', { metadata: { name: node } });
  await server.call('POST', '/api/v1/nodes', { metadata: { name: node } });
  await reportVolumes();
  for (const pod of pods) await createPod(pod);
  return { step, readStates: async () => (await observe()).map(({ state }) => state) };
}
