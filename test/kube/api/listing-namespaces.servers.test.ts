import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { dnsSpread } from '../../../kube/api/dns-spread.ts';
import { jsonpathRows, readRows, withSharedListing } from '../../../kube/api/listing.ts';
import { runBatched } from '../../../lib/connection/host-session.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { clusterStateProbe } from '../../../roles/verify/cluster-state.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { runOn } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const api = { address: '127.0.0.1', port: 1 };

let server: ApiServer;
beforeAll(async () => {
  server = await startApiServer();
  const status = {
    conditions: [{ type: 'Ready', status: 'True' }],
    addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
  };
  await server.call('POST', '/api/v1/nodes', { metadata: { name: 'node' }, status });
  for (const name of ['default', 'kube-system'])
    await server.call('POST', `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name } });
});
afterAll(() => server.stop());

function listNames(allNamespaces: boolean) {
  const rows = ['Node', 'ServiceAccount'].map((kind) => jsonpathRows(kind, '{.metadata.name}')).join('{"@@\\n"}');
  const listing = { api, namespace: 'kube-system', allNamespaces, kinds: ['nodes', 'serviceaccounts'], rows };
  return withSharedListing(
    listing,
    sh`${readRows(listing)}
printf %s "$rows"`,
  );
}

async function runThroughKubectl(probes: readonly Script[]) {
  // Replaces --kubeconfig and --server, then runs the real kubectl.
  const { path = [], env = {} } = server.environment();
  const wrapper = await stubCommands({
    kubectl: `echo >>"\${0%/*}/calls"; shift 4; PATH=\${PATH#*:} exec kubectl --kubeconfig ${server.kubeconfig} "$@"`,
  });
  const results = await runBatched(probes, (scripts) =>
    Promise.all(scripts.map((script) => runOn('dash', script, { path: [wrapper, ...path], env }))),
  );
  return { results, calls: readFileSync(join(wrapper, 'calls'), 'utf8') };
}

test('a listing of one namespace gets only its objects from a shared listing of all', {
  timeout: 180_000,
}, async () => {
  const { results, calls } = await runThroughKubectl([listNames(false), listNames(true)]);
  expect(results.map(({ stdout }) => String(stdout))).toEqual([
    'node\n@@\nkube-system',
    'node\n@@\ndefault\nkube-system',
  ]);
  expect(calls).toBe('\n');
});

test('the probes of verify and CoreDNS read the objects of a real API server', async () => {
  const system = '/v1/namespaces/kube-system';
  const labels = { 'k8s-app': 'kube-dns' };
  const selector = { matchLabels: labels };
  const spec = { nodeName: 'node', containers: [{ name: 'a', image: 'a' }] };
  await server.call('POST', `/api${system}/pods`, { metadata: { name: 'coredns-a', labels }, spec });
  await server.call('POST', `/apis/apps${system}/deployments`, {
    metadata: { name: 'coredns', annotations: { 'konverge/dns-spread': 'a,b' } },
    spec: { selector, template: { metadata: { labels }, spec } },
  });
  const probes = [dnsSpread(api).probe, clusterStateProbe(api)];
  const expected = [
    { nodes: ['node'], pods: [{ name: 'coredns-a', node: 'node' }], tried: 'a,b' },
    {
      nodes: [{ name: 'node', ready: true, internalIP: '10.0.0.1' }],
      pods: [{ name: 'coredns-a', node: 'node', phase: 'Pending' }],
    },
  ];
  // A listing of all namespaces makes the others drop the rows of foreign ones.
  for (const others of [[], [listNames(true)]]) {
    const { results } = await runThroughKubectl([...probes.map(({ script }) => script), ...others]);
    expect(probes.map((probe, i) => probe.parse(results[i]?.stdout ?? Buffer.alloc(0)))).toMatchObject(expected);
  }
});
