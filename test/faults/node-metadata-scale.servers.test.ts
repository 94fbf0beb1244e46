/* evidence
needs: no lab
covers: [roles/node-metadata]
proves:
  Node labels and taints on 500 Nodes: API server
*/

import { expect, onTestFinished, test } from 'vitest';
import { startApiServer } from '../support/api-server.ts';
import { getNode, patchWorkers, withKubectl } from '../support/node-api.ts';
import { converge } from '../support/resource-harness.ts';

// This needs no lab hosts, only a real API server.

test('500 Nodes take one request each to change, and one list to compare', async () => {
  const server = await startApiServer();
  onTestFinished(() => server.stop());
  const names = Array.from({ length: 500 }, (_, i) => `n${i}`);
  const items = names.map((name) => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } }));
  await server.kubectl(
    ['create', '--validate=false', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
  const countRequests = async (): Promise<number> => {
    const metrics = await server.kubectl(['get', '--raw', '/metrics']);
    const counts = metrics.matchAll(
      /^apiserver_request_total\{.*resource="nodes".*verb="(?:GET|LIST|PATCH)".* (\d+)$/gm,
    );
    return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
  };
  const taints = [{ key: 'spot', effect: 'NoSchedule' } as const];
  const resource = patchWorkers(server, ...names.map((name, i) => ({ name, labels: { rack: `r${i % 5}` }, taints })));
  const environment = await withKubectl(server);
  const before = await countRequests();
  expect(await converge('dash', resource, environment)).toHaveLength(1000);
  expect(await converge('dash', resource, environment)).toEqual([]);
  // Two lists around the change, and one for the second run.
  expect((await countRequests()) - before).toBe(503);
  expect((await getNode(server, 'n499')).labels).toEqual({ rack: 'r4' });
});
