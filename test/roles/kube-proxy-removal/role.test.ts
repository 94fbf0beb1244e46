import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { kubeProxyAbsent } from '../../../kube/network/kube-proxy.ts';
import { kubeProxyRulesAbsent } from '../../../kube/network/packet-rules.ts';
import type { Step } from '../../../lib/index.ts';
import { kubeProxyConfig } from '../../../roles/kube-proxy-config/index.ts';
import { kubeProxyProbe } from '../../../roles/kube-proxy-config/kube-proxy.ts';
import { kubeProxyRemoval } from '../../../roles/kube-proxy-removal/index.ts';
import { apiServerOn, inventory, kubeadmStateOutput, runsProbe } from '../../support/kubernetes-hosts.ts';

const record = '{"version":1,"removed":true}';
const stored = 'apiVersion: kubeadm.k8s.io/v1beta4\nproxy: {}\n';
const running = `\nDaemonSet ConfigMap \n${stored}`;
const removed = `${record}\n\n${stored.replace('{}', '{ disabled: true }')}`;
const removedByHand = `\n\n${stored}`;

/** Returns the change lines of the first control-plane node. `state` is the output of the role's own probe. */
async function run(step: Step, state: string, node: string = kubeadmStateOutput.controlPlane) {
  const api = apiServerOn('mn01');
  const hosts = fakeHosts({
    hosts: inventory,
    state: {},
    answer(_, script) {
      if (runsProbe(script, kubeProxyAbsent(api).probe, kubeProxyRulesAbsent().probe)) return state;
      return runsProbe(script, kubeProxyProbe(api)) ? '' : node;
    },
  });
  const { appliedChanges } = await hosts.run(step, 'mn01', { check: node === '' });
  return appliedChanges
    .filter(({ name }) => name.startsWith('kube-proxy'))
    .flatMap(({ changes }) => changes.map(({ path }) => path));
}

const deletion = kubeProxyRemoval({ step: 'delete' });
const recording = 'record that the cluster has no kube-proxy';

test.each<[string, Step, string, readonly string[]]>([
  [
    'deletes a running kube-proxy',
    deletion,
    running,
    ['delete the DaemonSet kube-proxy', 'delete the ConfigMap kube-proxy', recording],
  ],
  ['finishes a killed removal', deletion, `${record}\n\n${stored}`, [recording]],
  ['changes nothing afterwards', deletion, removed, []],
  ['sets no field that v1beta3 lacks', deletion, `${record}\n\napiVersion: kubeadm.k8s.io/v1beta3\n`, []],
  ['cleans a node', kubeProxyRemoval({ step: 'clean' }), 'table ip kube-proxy\n', ['table']],
  ['leaves a clean node', kubeProxyRemoval({ step: 'clean' }), '', []],
  ['installs what it removed', kubeProxyConfig({}), removed, ['install kube-proxy']],
  ['keeps a removal by hand', kubeProxyConfig({}), removedByHand, []],
  ['installs a required kube-proxy', kubeProxyConfig({ required: true }), removedByHand, ['install kube-proxy']],
])('%s', async (_, step, state, expected) => {
  expect(await run(step, state)).toEqual(expected);
});

test('a dry run on bare hosts lists the record', async () => {
  expect(await run(deletion, '', kubeadmStateOutput.bare)).toEqual([recording]);
});
