import { expect, vi } from 'vitest';
import type { startDrainCluster } from './drain-cluster.ts';

export const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 90_000, interval: 300 });

export const labels = { app: 'app' };
export const selector = { matchLabels: labels };
const term = { labelSelector: selector, topologyKey: 'kubernetes.io/hostname' };
export const onePerNode = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } };
export const preferablyApart = {
  affinity: {
    podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }] },
  },
};

/** Creates a namespace with two Nodes of its own, and returns the functions that deploy a workload there. */
export async function createDrainApp(cluster: Awaited<ReturnType<typeof startDrainCluster>>, name: string) {
  const call = (method: string, url: string, body?: object) => cluster.server.call(method, url, body);
  const [a, b] = [`${name}-a`, `${name}-b`];
  await call('POST', '/api/v1/namespaces', { metadata: { name } });
  for (const node of [a, b]) await cluster.addNode(node, { test: name });
  const path = (group: string, rest: string) => `/${group}/v1/namespaces/${name}/${rest}`;
  const base = { containers: [{ name: 'a', image: 'a' }], nodeSelector: { test: name } };
  const running = async () => (await cluster.listRunning(name)).map(({ spec }) => spec.nodeName ?? '').toSorted();
  const awaitRunning = (...nodes: string[]) => eventually(async () => expect(await running()).toEqual(nodes));
  const addPod = (pod: string, spec: object, metadata = {}) =>
    call('POST', path('api', 'pods'), { metadata: { name: pod, labels, ...metadata }, spec: { ...base, ...spec } });
  return {
    a,
    b,
    path,
    base,
    running,
    awaitRunning,
    addPod,
    stall: () => cluster.stalled.add(name),
    resume: () => cluster.stalled.delete(name),
    async deploy(resource: string, podSpec: object = onePerNode, replicas = 2) {
      const template = { metadata: { labels }, spec: { ...base, ...podSpec } };
      const spec = { replicas, selector, template, podManagementPolicy: 'Parallel' };
      await call('POST', path('apis/apps', resource), { metadata: { name: 'app' }, spec });
      await awaitRunning(a, b);
    },
    async deployCustom() {
      const type = { apiVersion: 'example.com/v1', kind: 'Proxy' };
      await eventually(async () =>
        expect(
          await call('POST', path('apis/example.com', 'proxies'), { ...type, metadata: { name: 'app' } }),
        ).toBeDefined(),
      );
      const ownerReferences = [{ ...type, name: 'app', uid: name, controller: true }];
      for (const nodeName of [a, b]) await addPod(nodeName, { nodeName, restartPolicy: 'Never' }, { ownerReferences });
      await awaitRunning(a, b);
    },
    async addBudget(minAvailable: number) {
      const budgets = path('apis/policy', 'poddisruptionbudgets');
      await call('POST', budgets, { metadata: { name: 'app' }, spec: { selector, minAvailable } });
      await eventually(async () =>
        expect(await call('GET', `${budgets}/app`)).toMatchObject({ status: { currentHealthy: 2 } }),
      );
      return `${budgets}/app`;
    },
  };
}
