import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { drainPreviewProbe } from '../../../kube/drain/drain.ts';
import { nodeNamesProbe } from '../../../kube/drain/only-node.ts';
import { nodeDrained } from '../../../roles/node-drained/index.ts';
import { apiServerOn, kubeadmStateOutput, runsProbe, runsStateProbe } from '../../support/kubernetes-hosts.ts';

const only = host('mn01', '10.0.0.11', 'controlPlane');

test.each([
  ['the only Node', [only], 'mn01', []],
  ['the only Node next to an etcd host', [only, host('e1', '10.0.0.5', 'etcd')], 'mn01', []],
  ['a Node next to one that joined without konverge', [only], 'mn01 other', ['mn01: drain mn01']],
  ['a Node next to a worker', [only, host('wn01', '10.0.0.100', 'workers')], 'mn01 wn01', ['mn01: drain mn01']],
])('the drain of %s', async (_, hosts, names, expected) => {
  const api = apiServerOn('mn01');
  const cluster = fakeHosts({
    hosts,
    answer(name, script) {
      if (runsProbe(script, nodeNamesProbe(api))) return names;
      if (runsProbe(script, drainPreviewProbe(name, api))) return '\t\n@@\n\n@@\n';
      return runsStateProbe(name, script) ? kubeadmStateOutput.controlPlane : '';
    },
  });
  const result = await cluster.run(nodeDrained({ version: '1.34.3', containerd: '2.0.0', runc: '1.3.0' }), 'mn01');
  expect(result.said()).toEqual(expected);
});
