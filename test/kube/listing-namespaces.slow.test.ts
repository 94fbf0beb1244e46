import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { jsonpathRows, readRows, withSharedListing } from '../../kube/api/listing.ts';
import { runBatched } from '../../lib/connection/host-session.ts';
import { sh } from '../../lib/index.ts';
import { startApiServer } from '../support/api-server.ts';
import { runOn } from '../support/resource-harness.ts';
import { stubCommands } from '../support/stub-commands.ts';

function listNames(allNamespaces: boolean) {
  const rows = ['Node', 'ServiceAccount'].map((kind) => jsonpathRows(kind, '{.metadata.name}')).join('{"@@\\n"}');
  const api = { address: '127.0.0.1', port: 1 };
  const listing = { api, namespace: 'kube-system', allNamespaces, kinds: ['nodes', 'serviceaccounts'], rows };
  return withSharedListing(
    listing,
    sh`${readRows(listing)}
printf %s "$rows"`,
  );
}

test('a listing of one namespace gets only its objects from a shared listing of all', {
  timeout: 180_000,
}, async () => {
  const server = await startApiServer();
  onTestFinished(() => server.stop());
  await server.call('POST', '/api/v1/nodes', { metadata: { name: 'node' } });
  for (const name of ['default', 'kube-system'])
    await server.call('POST', `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name } });
  // Replaces --kubeconfig and --server, then runs the real kubectl.
  const { path = [], env = {} } = server.environment();
  const wrapper = await stubCommands({
    kubectl: `echo >>"\${0%/*}/calls"; shift 4; PATH=\${PATH#*:} exec kubectl --kubeconfig ${server.kubeconfig} "$@"`,
  });
  const results = await runBatched([listNames(false), listNames(true)], (scripts) =>
    Promise.all(scripts.map((script) => runOn('dash', script, { path: [wrapper, ...path], env }))),
  );
  expect(results.map(({ stdout }) => String(stdout))).toEqual([
    'node\n@@\nkube-system',
    'node\n@@\ndefault\nkube-system',
  ]);
  expect(readFileSync(join(wrapper, 'calls'), 'utf8')).toBe('\n');
});
