/* evidence
needs: no lab
covers: [roles/node-metadata]
proves:
  Node labels and taints: API server
*/

import { afterAll, beforeAll, expect, test } from 'vitest';
import { nodeRecordsProbe } from '../../../roles/node-metadata/state.ts';
import type { DesiredNode } from '../../../roles/node-metadata/vars.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { addressOf, getNode, patchWorkers, withKubectl } from '../../support/node-api.ts';
import { converge, localWriter, noPriorChanges, probeOn, runOn, shells } from '../../support/resource-harness.ts';

let server: ApiServer;
beforeAll(async () => {
  server = await startApiServer();
}, 600_000);
afterAll(() => server.stop());

const resource = (...nodes: readonly DesiredNode[]) => patchWorkers(server, ...nodes);

const notReady = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' };
const theirs = { key: 'theirs', effect: 'NoExecute', timeAdded: '2026-01-01T00:00:00Z' };
const gpu = { key: 'dedicated', value: 'gpu', effect: 'NoSchedule' } as const;

const create = (name: string, metadata: object = {}, taints: readonly object[] = []) =>
  server.call('POST', '/api/v1/nodes', { metadata: { name, ...metadata }, spec: { taints } });

test.each(shells)("%s: sets and removes entries, and keeps other people's", async (shell) => {
  const name = shell.replaceAll(/\W+/g, '-');
  const environment = await withKubectl(server);
  const before = { labels: { team: 'x' }, annotations: { 'their/note': 'a\tb\n' } };
  await create(name, before, [theirs]);
  const labels = { 'node-role.kubernetes.io/gpu': '', constructor: 'a' };
  // Longer than one argument of a program may be.
  const annotations = { 'example.com/text': `'"$(id)\`\\n\n\t%s|é${'x'.repeat(150_000)}` };
  const desired = resource({ name, labels, annotations, taints: [gpu] });
  expect(await converge(shell, desired, environment)).toHaveLength(4);
  expect(await getNode(server, name)).toEqual({
    labels: { ...before.labels, ...labels },
    annotations: { ...before.annotations, ...annotations, 'konverge/managed': expect.any(String) },
    taints: [theirs, notReady, gpu],
  });
  const records = nodeRecordsProbe(addressOf(server));
  const listed = records.parse((await runOn(shell, records.script, environment)).stdout);
  expect(Object.keys(listed.get(name)?.annotations ?? {})).toEqual(['konverge/managed']);
  expect(await converge(shell, resource({ name }), environment)).toHaveLength(4);
  expect(await getNode(server, name)).toEqual({ ...before, taints: [theirs, notReady] });
});

test('a taint that someone adds between the probe and the patch is kept', async () => {
  const environment = await withKubectl(server);
  const names = ['bare', 'raced'];
  for (const name of names) {
    await create(name);
    await server.call('PATCH', `/api/v1/nodes/${name}`, { spec: { taints: null } });
  }
  const desired = resource(...names.map((name) => ({ name, labels: { a: 'b' }, taints: [gpu] })));
  const state = await probeOn('dash', desired, environment);
  await server.call('PATCH', '/api/v1/nodes/raced', { spec: { taints: [theirs] } });
  await desired.apply(localWriter('dash', environment), state, noPriorChanges);
  expect(await getNode(server, 'bare')).toMatchObject({ labels: { a: 'b' }, taints: [gpu] });
  expect(await getNode(server, 'raced')).toMatchObject({ labels: { a: 'b' }, taints: [theirs, gpu] });
});

test("a rejected patch fails with the API server's reason, and changes nothing", async () => {
  await create('rejected');
  const desired = resource({ name: 'rejected', labels: { good: 'a', bad: 'a b' } });
  await expect(converge('dash', desired, await withKubectl(server))).rejects.toMatchObject({
    code: 'Refused',
    details: { said: expect.stringContaining('"a b"') },
  });
  expect(await getNode(server, 'rejected')).toEqual({ labels: {}, annotations: {}, taints: [notReady] });
});
