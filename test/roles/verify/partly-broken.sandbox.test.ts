import { describe, expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { tasks } from '../../../lib/index.ts';
import { verifyPreflight } from '../../../roles/verify/baseline.ts';
import { verify } from '../../../roles/verify/index.ts';
import { inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';
import { answerByName } from '../../support/named-probes.ts';
import { etcdOutput, formatOutput, inputVars, nodes, run } from './fake-verify.ts';

describe('a cluster that is partly broken', () => {
  const pod = (name: string, ready: boolean, owner = 'ReplicaSet|agent-5d4', restarts = 0): string =>
    `${name}|wn01|Running|${ready}|${restarts}|2026-03-01T09:59:50Z|image|${owner}`;

  /** Observes the first pods, and verifies the second. */
  async function verifyAfter(before: readonly string[], after: readonly string[]) {
    resetProcessRun();
    let observations = 0;
    const step = tasks('run', async (context) => {
      await context.use(verifyPreflight({}));
      await context.use(verify(inputVars));
    });
    const cluster = () => formatOutput(nodes, observations++ === 0 ? before : after);
    const fake = fakeHosts({
      hosts: inventory,
      answer: answerByName({
        ...stateOutputs(kubeadmStateOutput.controlPlane),
        'etcd-state': etcdOutput,
        'cluster-state': cluster,
        'has-address': (name) => (name === 'mn02' ? 'yes' : 'no'),
        'certificate-expiry': '',
        'node-observation': 'Pod|kube-system|new|wn01||True|2026-03-01T10:00:00Z\nTime|2026-03-01T10:00:00Z',
        'host-health': 'kubelet active\nendpoint \n',
        explanation: 'Pod|a|False|wn01|Running|| CrashLoopBackOff\nEvent|Pod|a||BackOff: restarting',
      }),
    });
    return fake.run(step, 'mn01');
  }

  test.each([
    ['was not Ready', [pod('a', false)]],
    ['was replaced', [pod('b', false, 'ReplicaSet|agent-77f')]],
    ['was Ready between two crashes', [pod('a', true, undefined, 9)]],
  ])("another party's pod that %s is a note", async (_, before) => {
    const { notes } = await verifyAfter(before, [pod('a', false)]);
    expect(notes).toContainEqual(expect.stringMatching(/^pod a on wn01 .* unhealthy before this run$/));
  });

  test.each([
    ['was healthy', [pod('a', true)], [pod('a', false)]],
    ['is new', [], [pod('a', false)]],
    ['joins an unhealthy one', [pod('a', true), pod('b', false)], [pod('a', false), pod('b', false)]],
    ['konverge manages', [pod('a', false, 'DaemonSet|kube-proxy')], [pod('a', false, 'DaemonSet|kube-proxy')]],
  ])('a pod that %s fails with its state and newest warning', async (_, before, after) => {
    await expect(verifyAfter(before, after)).rejects.toThrow(/pod a .*CrashLoopBackOff.*warning: BackOff: restarting/);
  });

  test('with managedPodsOnly, as after a restore, only a pod of konverge fails', async () => {
    const verifyWith = (line: string) =>
      run('mn01', { cluster: formatOutput(nodes, [line]) }, { managedPodsOnly: true });
    expect((await verifyWith(pod('a', false))).notes).toContainEqual(expect.stringMatching(/does not manage it$/));
    await expect(verifyWith(pod('a', false, 'DaemonSet|kube-proxy'))).rejects.toThrow('pod a on wn01');
  });

  test("on its own, verify notes another party's pod", async () => {
    const { notes } = await run('mn01', { cluster: formatOutput(nodes, [pod('a', false)]) }, { standalone: true });
    expect(notes).toContainEqual(expect.stringContaining('konverge does not manage it'));
  });

  test.each([
    ['wn01|Unknown|10.0.0.100|v1.28.0|{}|', /wn01, which is not Ready and runs 1\.28\.0, not 1\.29\.6: .* upgrade/],
    ['wn01|True|10.0.0.100|v1.28.0|{}|', /wn01, which runs 1\.28\.0/],
    ['', /wn01, which has not joined: .* site/],
  ])('a worker outside --limit is a note: %s', async (line, note) => {
    const proxy = line.includes('True') ? [] : [pod('kube-proxy-x', false, 'DaemonSet|kube-proxy')];
    const cluster = formatOutput([...nodes.slice(0, 3), line], proxy);
    expect((await run('mn01', { cluster }, { skippedHosts: ['wn01'] })).notes).toContainEqual(
      expect.stringMatching(note),
    );
    await expect(run('mn01', { cluster })).rejects.toThrow(/wn01/);
  });

  test('a control-plane node outside --limit must still be Ready', async () => {
    const cluster = formatOutput(nodes.map((line) => line.replace('mn03|True', 'mn03|Unknown')));
    await expect(run('mn01', { cluster }, { skippedHosts: ['mn03'] })).rejects.toThrow(/mn03 is not Ready/);
  });
});
