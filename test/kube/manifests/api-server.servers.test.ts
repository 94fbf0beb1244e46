/* evidence
needs: no lab
covers: [kube/manifests]
proves:
  Manifests revert manual changes: API server
*/

import { afterAll, beforeAll, expect, test } from 'vitest';
import { manifest } from '../../../kube/manifests/manifest.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { converge } from '../../support/resource-harness.ts';

let api: ApiServer;
beforeAll(async () => {
  api = await startApiServer();
});
afterAll(() => api.stop());

const container = {
  name: 'app',
  image: 'app:1',
  env: [
    { name: 'LEVEL', value: 'info' },
    { name: 'node.name', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
  ],
  // A strategic merge patch would merge these two.
  ports: ['TCP', 'UDP'].map((protocol) => ({ containerPort: 53, protocol })),
  readinessProbe: { httpGet: { port: 80 } },
};

const deployment = (name: string, app: object = container) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'default' },
  spec: {
    strategy: { type: 'Recreate' },
    selector: { matchLabels: { name } },
    template: {
      metadata: { labels: { name } },
      spec: { containers: [app], volumes: [{ name: 'data', emptyDir: {} }] },
    },
  },
});

const apply = (object: object) =>
  converge('dash', manifest('app', { kubeconfig: api.kubeconfig, documents: [object] }), api.environment());
const patch = (name: string, ...operations: readonly object[]) =>
  api.kubectl(['patch', 'deployment', name, '--type=json', '-p', JSON.stringify(operations)]);
const read = async (name: string) => JSON.parse(await api.kubectl(['get', 'deployment', name, '-o', 'json']));

const pod = '/spec/template/spec';
const app = `${pod}/containers/0`;
const fromSecret = { valueFrom: { secretKeyRef: { name: 'other', key: 'other' } } };

test.each([
  ['value', `${app}/env/1`, { name: 'node.name', value: 'other' }],
  ['value-from', `${app}/env/0`, { name: 'LEVEL', ...fromSecret }],
  ['value-source', `${app}/env/1`, { name: 'node.name', ...fromSecret }],
  ['volume-source', `${pod}/volumes/0`, { name: 'data', hostPath: { path: '/data' } }],
  ['probe-handler', `${app}/readinessProbe`, { exec: { command: ['true'] } }],
  ['strategy', '/spec/strategy', { type: 'RollingUpdate' }],
])('reverts a manual change to another alternative, and keeps an added variable: %s', async (name, path, value) => {
  await apply(deployment(name));
  await patch(name, { op: 'add', path: `${app}/env/-`, value: { name: 'ADDED', value: 'kept' } });
  const before = await read(name);
  await patch(name, { op: 'replace', path, value });
  await apply(deployment(name));
  const after = await read(name);
  expect(after.spec).toEqual(before.spec);
  // The manual change and one repair, so the workload rolls out once.
  expect(after.metadata.generation).toBe(before.metadata.generation + 2);
});

test('a manifest that itself has two alternatives fails with the message of the API server', async () => {
  await apply(deployment('invalid'));
  const before = await read('invalid');
  const invalid = deployment('invalid', { ...container, env: [{ name: 'LEVEL', value: 'info', ...fromSecret }] });
  await expect(apply(invalid)).rejects.toMatchObject({
    message: expect.stringContaining('kubectl apply'),
    details: { said: expect.stringContaining('may not be specified when `value` is not empty') },
  });
  expect((await read('invalid')).spec).toEqual(before.spec);
});
