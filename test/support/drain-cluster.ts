import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { type ApiServer, type ApiServerOptions, installClusterPrograms, startApiServer } from './api-server.ts';

// A real API server, controller manager and scheduler. The kubelets are a stub: it starts pods and removes the deleted ones.

const podList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({
        name: z.string(),
        namespace: z.string(),
        uid: z.string(),
        deletionTimestamp: z.string().optional(),
      }),
      spec: z.object({ nodeName: z.string().optional() }),
      status: z.object({ phase: z.string() }),
    }),
  ),
});

/** Scripts get the test's kubeconfig in place of admin.conf. */
export const withAdminConf = (server: ApiServer) => ({
  ...server.environment(),
  wrap: ['bash', '-c', `exec "$1" "$2" "\${3//'/etc/kubernetes/admin.conf'/$0}"`, server.kubeconfig],
});

export async function startDrainCluster(options?: ApiServerOptions) {
  const server = await startApiServer(options);
  const { kubernetes } = await installClusterPrograms();
  const common = [`--kubeconfig=${server.kubeconfig}`, '--kube-api-qps=200', '--leader-elect=false', '--secure-port=0'];
  const start = (program: string, ...flags: string[]) =>
    spawn('setpriv', ['--pdeathsig', 'KILL', join(kubernetes, program), ...common, ...flags], { stdio: 'ignore' });
  const programs = [
    start('kube-controller-manager', '--controllers=daemonset,deployment,replicaset,statefulset,job,disruption'),
    start('kube-scheduler'),
  ];
  const stalled = new Set<string>();
  const listPods = async (scope = '') => podList.parse(await server.call('GET', `/api/v1${scope}/pods`)).items;
  const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '2020-01-01T00:00:00Z' }];

  async function syncPods(): Promise<void> {
    for (const { metadata, spec, status } of await listPods()) {
      const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`;
      if (metadata.deletionTimestamp) await server.call('DELETE', `${path}?gracePeriodSeconds=0`);
      else if (spec.nodeName && status.phase === 'Pending' && !stalled.has(metadata.namespace))
        await server.call('PATCH', `${path}/status`, { status: { phase: 'Running', conditions } });
    }
  }
  const end = new AbortController();
  const kubelets = (async () => {
    while (!end.signal.aborted) await Promise.allSettled([syncPods(), sleep(400)]);
  })();

  return {
    server,
    environment: withAdminConf(server),
    /** New pods do not start in these namespaces. */
    stalled,
    listRunning: async (namespace: string) =>
      (await listPods(`/namespaces/${namespace}`)).filter(
        ({ metadata, status }) => status.phase === 'Running' && !metadata.deletionTimestamp,
      ),
    async addNode(name: string, labels: object): Promise<void> {
      const metadata = { name, labels: { ...labels, 'kubernetes.io/hostname': name } };
      await server.call('POST', '/api/v1/nodes', { metadata, status: { conditions, capacity: { pods: '20' } } });
      await server.call('PATCH', `/api/v1/nodes/${name}`, { spec: { taints: null } });
    },
    async stop(): Promise<void> {
      end.abort();
      for (const program of programs) program.kill('SIGKILL');
      await kubelets;
      await server.stop();
    },
  };
}
