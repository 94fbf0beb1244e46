import { expect, test } from 'vitest';
import { read, sourceDirs, sources } from './imports.ts';

/** The files that may name a query for Nodes beside kube/api/nodes.ts, by their reason. */
const exceptions: Readonly<Record<string, readonly string[]>> = {
  'one kubectl process lists Nodes together with other kinds': [
    'kube/api/dns-spread.ts',
    'kube/api/rollout-plan.ts',
    'kube/api/stalled-rollout.ts',
    'kube/api/waits.ts',
    'roles/verify/cluster-state.ts',
    'roles/verify/data-plane/topology.ts',
  ],
  'one command lists either Nodes or pods': ['kube/api/explain.ts'],
  "it reads a kubelet's configuration through the Node's proxy": ['cluster/features/cis/facts.ts'],
  'the command is advice for the user': ['commands/kubeconfig/index.ts', 'kube/manifests/manifest-probe.ts'],
};

const query =
  /(?:\bk|kubectl|\}|-n \S+) get (?:\S+,)?nodes?\b|\/v1\/nodes|(?:\[\s*|, )'nodes',|, 'nodes'\]|kinds(?::| =) \['nodes'/;

test('Nodes are read through kube/api/nodes.ts', () => {
  const readers = [...sources(sourceDirs), ...sources(sourceDirs, '.sh')].filter((file) => query.test(read(file)));
  expect(readers.toSorted()).toEqual(['kube/api/nodes.ts', ...Object.values(exceptions).flat()].toSorted());
});
