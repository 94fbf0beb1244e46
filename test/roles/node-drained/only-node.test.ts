import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { nodeDrained } from '../../../roles/node-drained/index.ts';
import { drainOutput } from '../../support/drain-outputs.ts';
import { answerBeforeChanges, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';

const only = host('mn01', '10.0.0.11', 'controlPlane');

test.each([
  ['the only Node', [only], 'mn01', []],
  ['the only Node next to an etcd host', [only, host('e1', '10.0.0.5', 'etcd')], 'mn01', []],
  ['a Node next to one that joined without konverge', [only], 'mn01 other', ['mn01: drain mn01']],
  ['a Node next to a worker', [only, host('wn01', '10.0.0.100', 'workers')], 'mn01 wn01', ['mn01: drain mn01']],
])('the drain of %s', async (_, hosts, names, expected) => {
  const answer = answerBeforeChanges({
    ...stateOutputs(kubeadmStateOutput.controlPlane),
    'node-names': names,
    'drain-state': drainOutput(),
  });
  // The role's own probe of the installed versions finds nothing.
  const cluster = fakeHosts({
    hosts,
    reply: () => drainOutput(),
    answer: (name, script) => (script.includes('runc --version') ? '' : answer(name, script)),
  });
  const result = await cluster.run(nodeDrained({ version: '1.34.3', containerd: '2.0.0', runc: '1.3.0' }), 'mn01');
  expect(result.said()).toEqual(expected);
});
