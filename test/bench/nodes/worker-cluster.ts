// A real API server, controller manager and scheduler, with a Deployment that has one replica on each worker.
// The kubelets and the renewal of the controller manager's Lease are stubs.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiServer } from '../../support/api-server.ts';
import { startDrainCluster } from '../../support/drain-cluster.ts';
import { listWorkers } from './hosts.ts';
import { measure } from './measure.ts';
import { nextVersion, node } from './objects.ts';

const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const labels = { app: 'web' };

async function deploy(server: ApiServer, replicas: number): Promise<void> {
  const selector = { matchLabels: labels };
  const term = { labelSelector: selector, topologyKey: 'kubernetes.io/hostname' };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const spec = { containers: [{ name: 'a', image: 'a' }], nodeSelector: labels, affinity };
  await server.call('POST', '/apis/apps/v1/namespaces/default/deployments', {
    metadata: { name: 'web' },
    spec: { replicas, selector, template: { metadata: { labels }, spec } },
  });
}

async function recordEarlierDrain(server: ApiServer, name: string): Promise<void> {
  const workload = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'other', name };
  const workloads = [{ ...workload, ready: 2, evicted: 1, isSpread: true }];
  const record = { version: 1, node: name, at: new Date().toISOString(), staysCordoned: false, workloads };
  await server.call('POST', '/api/v1/namespaces/kube-system/configmaps', {
    metadata: { name: `konverge-drain-${name}`, labels: { 'konverge/drain': 'true' } },
    data: { record: JSON.stringify(record) },
  });
}

/** Joins and upgrades `workers` in a cluster of `nodes`, whose other Nodes have been drained before. */
export async function measureWorkers(workers: number, nodes: number, checkout?: string) {
  const cluster = await startDrainCluster({ labEtcd: true });
  const { server } = cluster;
  const restartsDir = mkdtempSync(join(tmpdir(), 'konverge-restarts-'));
  const countReady = async (): Promise<number> => (await cluster.listRunning('default')).length;
  const end = new AbortController();
  let leastReady = workers;

  async function runStubs(): Promise<void> {
    // A leader renews its Lease every two seconds.
    const renewTime = new Date(Date.now() - (Date.now() % 2000)).toISOString().replace('Z', '000Z');
    await server.call('PATCH', `${leases}/kube-controller-manager`, { spec: { renewTime } });
    for (const name of readdirSync(restartsDir)) {
      const nodeInfo = { kubeletVersion: `v${nextVersion}` };
      await server.call('PATCH', `/api/v1/nodes/${name}/status`, { status: { nodeInfo } });
      rmSync(join(restartsDir, name));
    }
    leastReady = Math.min(leastReady, await countReady());
  }

  try {
    for (const [i, { name, address }] of listWorkers(nodes).entries()) {
      await cluster.addNode(name, i < workers ? labels : {});
      await server.call('PATCH', `/api/v1/nodes/${name}/status`, { status: node(name, address).status });
      if (i >= workers) await recordEarlierDrain(server, name);
    }
    await server.call('POST', leases, { metadata: { name: 'kube-controller-manager' } });
    await deploy(server, workers);
    for (let tries = 0; (await countReady()) < workers; tries++) {
      if (tries === 300) throw new Error('the Deployment did not become Ready');
      await sleep(400);
    }
    void (async () => {
      while (!end.signal.aborted) await Promise.allSettled([runStubs(), sleep(500)]);
    })();
    const run = (command: string) => measure(server, command, workers, 900, { checkout, restartsDir });
    return { join: await run('join'), drain: await run('drain'), leastReady };
  } finally {
    end.abort();
    await cluster.stop();
    rmSync(restartsDir, { recursive: true, force: true });
  }
}
