import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { calicoStateProbe } from '../../../kube/calico/state.ts';
import { readApi } from '../../../kube/helm/api.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { localWriter, runOn } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript } from '../../support/stub-commands.ts';

let server: ApiServer;
beforeAll(async () => {
  server = await startApiServer({ labEtcd: true });
});
afterAll(() => server.stop());

/** Creates a CRD and waits until it is served, without a request that would start its cache. Returns the list's path. */
async function createCrd(group: string, kind: string): Promise<string> {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  await server.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Cluster', names: { plural, kind }, versions },
  });
  await expect.poll(async () => JSON.stringify(await server.call('GET', `/apis/${group}/v1`))).toContain(`"${plural}"`);
  return `/apis/${group}/v1/${plural}`;
}

// The API server starts a kind's cache at the first request. Until it is ready, a list gets 429 if it has a selector or
// no limit. On a busy machine the cache can be ready before the request proceeds, so the test lists several kinds.
test('the first list of a custom resource gets 429, and the read passes', async () => {
  const lists = await Promise.all(Array.from({ length: 12 }, (_, i) => createCrd('first.example.org', `Kind${i}`)));
  const paths = lists.map((path) => `${path}?labelSelector=a`);
  const responses = await readApi(localWriter('dash'), server.kubeconfig, paths);
  const metrics = await server.kubectl(['get', '--raw', '/metrics']);
  const counters = metrics.split('\n').filter((line) => /^apiserver_request_total.*first.example.org.*LIST/.test(line));
  expect(counters).toContainEqual(expect.stringContaining('code="429"'));
  expect(paths.map((path) => responses.get(path))).toMatchObject(
    paths.map(() => ({ status: 200, body: { items: [] } })),
  );
});

test("Calico's state is read with the first list of its pools, and from several pages", async () => {
  const path = await createCrd('crd.projectcalico.org', 'IPPool');
  const kubeconfig = readFileSync(server.kubeconfig, 'utf8');
  const root = await createFileTree({ 'etc/kubernetes/admin.conf': kubeconfig });
  const probe = calicoStateProbe({ address: '127.0.0.1', port: server.port });
  const read = async () => probe.parse((await runOn('dash', rebaseScript(root, probe.script))).stdout);
  expect(await read()).toMatchObject({ pools: [] });
  const names = Array.from({ length: 501 }, (_, i) => `pool-${1000 + i}`);
  const pool = { apiVersion: 'crd.projectcalico.org/v1', kind: 'IPPool', spec: { cidr: '10.0.0.0/24' } };
  for (let i = 0; i < names.length; i += 10) {
    await Promise.all(names.slice(i, i + 10).map((name) => server.call('POST', path, { ...pool, metadata: { name } })));
  }
  expect(await read()).toMatchObject({ pools: names.map((name) => ({ name })) });
});
