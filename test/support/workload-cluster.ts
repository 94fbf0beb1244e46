import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { type ApiServerOptions, installClusterPrograms, startApiServer } from './api-server.ts';

// A real API server with the real controllers of workloads. The scheduler and the kubelets are stubs: a pod goes to the
// first Node that has no pod of the same app, as with a host port, and becomes Ready unless its image is `broken`.
// A pod with the image `flaky` fails when the next one starts, and one with `fatal` takes its Node down.

const podList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({
        name: z.string(),
        namespace: z.string(),
        labels: z.record(z.string(), z.string()).default({}),
        deletionTimestamp: z.string().optional(),
      }),
      spec: z.object({
        nodeName: z.string().optional(),
        affinity: z.unknown().optional(),
        containers: z.tuple([z.object({ name: z.string(), image: z.string() })]),
      }),
      status: z.object({ phase: z.string(), conditions: z.array(z.unknown()).default([]) }),
    }),
  ),
});

type Pod = z.output<typeof podList>['items'][number];

/** Only a pod with the image `recent` has the current time. */
const longAgo = '2020-01-01T00:00:00Z';

const pathOf = ({ metadata }: Pod): string => `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`;
const appOf = ({ spec }: Pod): string => spec.containers[0].name;

/** Returns a workload whose pods tolerate all taints. */
export const workload = (kind: string, name: string, image: string, spec: object = {}) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name, image }], tolerations: [{ operator: 'Exists' }] },
    },
    ...spec,
  },
});

/** Starts a cluster whose Nodes are all up at first. */
export async function startWorkloadCluster(nodes = ['dead', 'up1', 'up2'], options: ApiServerOptions = {}) {
  const server = await startApiServer(options);
  const program = join(
    (await installClusterPrograms()).kubernetes,
    options.version ? `../${options.version}` : '',
    'kube-controller-manager',
  );
  const flags = [
    `--kubeconfig=${server.kubeconfig}`,
    '--controllers=daemonset,deployment,replicaset,statefulset',
    '--kube-api-qps=200',
    '--leader-elect=false',
    '--secure-port=0',
  ];
  const manager = spawn('setpriv', ['--pdeathsig', 'KILL', program, ...flags], { stdio: 'ignore' });
  const running = new Set<string>();
  const mostTerminating = new Map<string, number>();
  const listPods = async () => podList.parse(await server.call('GET', '/api/v1/pods')).items;
  const setStatus = (pod: Pod, phase: string, type: string, status: string) =>
    server.call('PATCH', `${pathOf(pod)}/status`, {
      status: {
        phase,
        conditions: [
          { type, status, lastTransitionTime: pod.spec.containers[0].image === 'recent' ? new Date() : longAgo },
        ],
        ...(phase === 'Running' && { startTime: longAgo }),
      },
    });

  async function schedule(pod: Pod, all: readonly Pod[]): Promise<void> {
    const isFree = (node: string) => !all.some((other) => appOf(other) === appOf(pod) && other.spec.nodeName === node);
    const name = /"values":\["(\w+)"/.exec(JSON.stringify(pod.spec.affinity ?? ''))?.[1] ?? nodes.find(isFree);
    pod.spec.nodeName = name;
    const binding = { metadata: { name: pod.metadata.name }, target: { name } };
    if (name !== undefined) await server.call('POST', `${pathOf(pod)}/binding`, binding);
    else if (pod.status.conditions.length === 0) await setStatus(pod, 'Pending', 'PodScheduled', 'False');
  }

  async function syncPods(): Promise<void> {
    const all = await listPods();
    const own = all.filter(({ spec }) => spec.nodeName === undefined || running.has(spec.nodeName));
    for (const pod of own) {
      const terminating = own.filter((other) => appOf(other) === appOf(pod) && other.metadata.deletionTimestamp);
      mostTerminating.set(appOf(pod), Math.max(mostTerminating.get(appOf(pod)) ?? 0, terminating.length));
      if (pod.spec.nodeName === undefined) await schedule(pod, all);
      else if (pod.metadata.deletionTimestamp) await server.call('DELETE', `${pathOf(pod)}?gracePeriodSeconds=0`);
      else if (pod.status.phase === 'Pending') await start(pod, all);
    }
  }

  async function start(pod: Pod, all: readonly Pod[]): Promise<void> {
    const { image } = pod.spec.containers[0];
    if (image === 'fatal') return setNode(pod.spec.nodeName ?? '', false);
    const earlier = all.filter(
      ({ spec, status }) => spec.containers[0].image === 'flaky' && status.phase === 'Running',
    );
    for (const other of earlier) if (appOf(other) === appOf(pod)) await setStatus(other, 'Running', 'Ready', 'False');
    await setStatus(pod, 'Running', 'Ready', image === 'broken' ? 'False' : 'True');
  }

  /** Does what the node controller does when a kubelet stops or starts reporting. */
  async function setNode(name: string, isUp: boolean, downStatus = 'Unknown'): Promise<void> {
    running[isUp ? 'add' : 'delete'](name);
    const conditions = [{ type: 'Ready', status: isUp ? 'True' : downStatus }];
    await server.call('PATCH', `/api/v1/nodes/${name}/status`, { status: { conditions } });
    for (const pod of await listPods())
      if (pod.spec.nodeName === name) await setStatus(pod, 'Running', 'Ready', isUp ? 'True' : 'False');
  }

  for (const name of nodes) {
    await server.call('POST', '/api/v1/nodes', { metadata: { name } });
    await setNode(name, true);
  }
  const end = new AbortController();
  const stubs = (async () => {
    // A controller may have changed a pod since it was listed, so a failed round is repeated.
    while (!end.signal.aborted) await Promise.allSettled([syncPods(), sleep(200)]);
  })();
  return {
    server,
    setNode,
    /** The most pods of each app that were terminating at once on Nodes that are up. */
    mostTerminating,
    /** Returns `NODE IMAGE STATE` for each pod of an app. */
    describePods: async (app: string) =>
      (await listPods())
        .filter((pod) => appOf(pod) === app)
        .map(({ metadata, spec, status }) => {
          const state = metadata.deletionTimestamp ? 'Terminating' : status.phase;
          return `${spec.nodeName ?? 'none'} ${spec.containers[0].image} ${state}`;
        })
        .toSorted(),
    async stop(): Promise<void> {
      end.abort();
      manager.kill('SIGKILL');
      await stubs;
      await server.stop();
    },
  };
}
