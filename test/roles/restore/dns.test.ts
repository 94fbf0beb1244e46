import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { restore } from '../../../roles/restore/index.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';

const members = [{ name: 'mn01', address: '10.0.0.1' }];
const step = restore({ step: 'dns', from: '/b.tgz', sha256: '', id: 'a', cluster: 'lab', members, external: false });

async function run(on: string, secondPodNode: string, check = false) {
  const placement = `Node|mn01|True|\nNode|wn01|True|\nTried|\nPod|kube-dns|coredns-a|mn01|\nPod|kube-dns|coredns-b|${secondPodNode}|\n`;
  const hosts = fakeHosts({
    hosts: inventory,
    answer: answerBeforeChanges({ ...stateOutputs(kubeadmStateOutput.controlPlane), 'dns-placement': placement }),
  });
  return { changes: (await hosts.run(step, on, { check })).said(), notes: hosts.notes };
}

test('one control-plane node reschedules a pod of CoreDNS if all are on one node', async () => {
  expect((await run('mn01', 'mn01')).changes).toEqual(['mn01: coredns pod placement']);
  expect((await run('mn02', 'mn01')).changes).toEqual([]);
  expect((await run('mn01', 'wn01')).changes).toEqual([]);
});

test('--check lists it as possible, although the new pods do not exist yet', async () => {
  expect(await run('mn01', 'mn01', true)).toEqual({ changes: ['mn01: coredns pod placement'], notes: [] });
});
