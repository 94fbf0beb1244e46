import { describe, expect, test } from 'vitest';
import { fakeHosts, host, planRole, resourceTitles } from '../../../entries/testing.ts';
import { withFlags } from '../../../kube/kubelet/files.ts';
import { kubeletConfig } from '../../../roles/kubelet-config/index.ts';
import { swap } from '../../../roles/swap/index.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput } from '../../support/kubernetes-hosts.ts';

const text =
  'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///run/containerd/containerd.sock --node-ip=10.0.0.11"\n';

test.each<[string, Readonly<Record<string, string>>, string]>([
  ['no flags', {}, text],
  ['a flag that is already set', { 'node-ip': '10.0.0.11' }, text],
  ['a new flag', { v: '4' }, text.replace('11"', '11 --v=4"')],
  ['a changed value', { 'node-ip': '10.0.0.12' }, text.replace('11"', '12"')],
  ['a value with =', { 'node-labels': 'a=b,c=d' }, text.replace('11"', '11 --node-labels=a=b,c=d"')],
])('withFlags applies %s idempotently', (_, flags, expected) => {
  expect(withFlags(text, flags)).toBe(expected);
  expect(withFlags(expected, flags)).toBe(expected);
});

test.each(['', 'KUBELET_KUBEADM_ARGS=""\n'])('withFlags adds a flag to the empty file %j', (empty) => {
  expect(withFlags(empty, { v: '4' })).toBe('KUBELET_KUBEADM_ARGS="--v=4"\n');
});

describe('a node that has joined', () => {
  type Vars = Parameters<typeof kubeletConfig>[0];
  /** Runs the role in check mode on a fake worker that has these checkpoint files and this configuration. */
  const run = (vars: Vars, checkpoints = '', config = 'maxPods: 110\n') =>
    fakeHosts({
      hosts: [host('wn01', '10.0.0.100', 'workers')],
      answer: answerBeforeChanges({ 'kubelet-config': { checkpoints, mode: '644\n', flags: text, text: config } }),
    }).run(kubeletConfig(vars), 'wn01', { check: true });

  test.each<[Vars, string[]]>([
    [{ kubelet: { registerWithTaints: [{ key: 'a', effect: 'NoSchedule' }] } }, ['kubectl taint node wn01']],
    [{ kubeletExtraArgs: { 'node-labels': 'a=b' } }, ['kubectl label node wn01']],
    [{ kubelet: { maxPods: 200 } }, []],
  ])('%j is reported if it applies only at registration', async (vars, expected) => {
    expect((await run(vars)).notes).toEqual(expected.map((part) => expect.stringContaining(part)));
  });

  test.each<[Vars, string]>([
    [{ kubelet: { cpuManagerPolicy: 'static' } }, 'cpu_manager_state'],
    [{ kubeletExtraArgs: { 'memory-manager-policy': 'Static' } }, 'memory_manager_state'],
  ])('%j is refused until %s is deleted', async (vars, file) => {
    await expect(run(vars, `${file}\n`)).rejects.toMatchObject({
      code: 'Refused',
      details: { fix: expect.stringContaining(file) },
    });
    await expect(run(vars)).resolves.toMatchObject({ notes: [] });
  });

  test('an edited policy can return to that of the checkpoint', async () => {
    const checkpoint = 'cpu_manager_state {"policyName":"static","checksum":1}\n';
    const { appliedChanges } = await run({ kubelet: { cpuManagerPolicy: 'static' } }, checkpoint);
    expect(appliedChanges[0]?.name).toBe('file /var/lib/kubelet/config.yaml');
  });

  test('another field can change under a static policy', async () => {
    const vars = { kubelet: { cpuManagerPolicy: 'static', maxPods: 200 } };
    await expect(run(vars, 'cpu_manager_state\n', 'cpuManagerPolicy: static\n')).resolves.toMatchObject({ notes: [] });
  });
});

describe('the ConfigMap kubelet-config', () => {
  const shared = 'kind: KubeletConfiguration\n';
  const own = `${shared}resolvConf: /run/systemd/resolve/resolv.conf\n`;
  const cluster = { version: '1.34.3', podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/12' };

  test.each<[string, boolean | undefined, string[], string[]]>([
    [own, true, [], []],
    [`${shared}maxPods: 7\n`, false, [], ['differs from the project in maxPods']],
    [`${shared}maxPods: 7\n`, true, [shared], []],
    ['', undefined, [shared], []],
    [own, undefined, [], []],
    ['', true, [shared], []],
  ])('%j with repairDrift %s', async (kubelet, repairDrift, written, notes) => {
    const answer = answerBeforeChanges({
      'api-state': kubeadmStateOutput.controlPlane,
      'kubelet-defaults': { cached: own },
      'stored-kubelet-config': kubelet && JSON.stringify({ data: { kubelet } }),
      records: '',
    });
    const result = await fakeHosts({ hosts: inventory, answer }).run(
      kubeletConfig({ cluster, repairDrift, step: 'store' }),
      'mn01',
    );
    expect(
      result.appliedChanges.flatMap(({ changes }) => changes.flatMap((change) => change.text?.after ?? [])),
    ).toEqual(written);
    expect(result.notes).toEqual(notes.map((part) => expect.stringContaining(part)));
  });
});

describe('swap for the kubelet', () => {
  test('is left as it is', async () => {
    expect(resourceTitles(await planRole(swap({ keep: true })))).toEqual([]);
  });

  test.each([
    ['', 1],
    ['active\n', 0],
  ])('with the probe output %j, pods that may use it give %i notes', async (output, count) => {
    const hosts = fakeHosts({ hosts: [host('wn01', '10.0.0.100', 'workers')], answer: () => output });
    expect((await hosts.run(swap({ keep: true, usedByPods: true }), 'wn01')).notes).toHaveLength(count);
  });
});
