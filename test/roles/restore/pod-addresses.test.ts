import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { sandboxesProbe } from '../../../kube/network/pod-addresses.ts';
import { sh, tasks } from '../../../lib/index.ts';
import { recreateMisrecordedPods } from '../../../roles/restore/pod-addresses.ts';
import { answerByName } from '../../support/named-probes.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree } from '../../support/stub-commands.ts';

const cachedResult = (uid: string, ...addresses: string[]): string =>
  JSON.stringify({
    kind: 'cniCacheV1',
    cniArgs: [['K8S_POD_UID', uid]],
    capabilityArgs: { annotations: { applied: '{"password":"canary","result":{"address":"192.0.2.9/32"}}' } },
    result: { ips: addresses.map((address) => ({ address })) },
  });

test.each(shells)("reads each sandbox's addresses, and none of its annotations, in %s", async (shell) => {
  const root = await createFileTree({
    'k8s-pod-network-1-eth0': cachedResult('a', '10.244.1.5/32', 'fd00::5/128'),
    'k8s-pod-network-2-eth0': '',
    'k8s-pod-network-3-eth0': cachedResult('b', '10.244.1.6/32'),
    'cni-loopback-1-lo': cachedResult('a', '127.0.0.1/8'),
  });
  const read = (directory: string) =>
    runOn(shell, sh`eval ${sandboxesProbe.script.text.replace('/var/lib/cni/results', directory)}`);
  const { stdout } = await read(root);
  expect(stdout.toString()).not.toContain('canary');
  expect(sandboxesProbe.parse(stdout)).toEqual([
    { uid: 'a', addresses: ['10.244.1.5/32', 'fd00::5/128'] },
    { uid: 'b', addresses: ['10.244.1.6/32'] },
  ]);
  expect(await read(`${root}/missing`)).toMatchObject({ code: 0, stdout: Buffer.alloc(0) });
});

async function recreate(recorded: readonly string[], running: Readonly<Record<string, string>>) {
  const sandboxes = Object.entries(running).map(([uid, address]) => `${uid} {"ips":[{"address":"${address}/32"}]}`);
  const probes = answerByName({
    'recorded-pods': recorded.join('\n'),
    sandboxes: (name) => (name === 'wn01' ? sandboxes.join('\n') : ''),
  });
  const hosts = fakeHosts({
    hosts: [host('mn01', '10.0.0.1'), host('wn01', '10.0.0.2')],
    answer: (name, script) => (script.includes('# probe') ? probes(name, script) : ''),
  });
  const step = tasks('restore', (context) => recreateMisrecordedPods(context, { address: '10.0.0.1', port: 6443 }));
  const { appliedChanges } = await hosts.run(step, 'mn01');
  const scripts = appliedChanges.flatMap(({ ran }) => ran.map(({ text }) => text)).join('\n');
  return { deleted: scripts.match(/-n \S+ delete pods .*(?= --ignore)/g) ?? [], notes: hosts.notes };
}

test('recreates the pods that have a new address, and only names those without a controller', async () => {
  const recorded = [
    'same|a|same|10.244.1.1/32|ReplicaSet',
    'x|a|swapped-1|10.244.1.2/32|ReplicaSet',
    'y|a|swapped-2|10.244.1.3/32|StatefulSet',
    'z|b|moved|10.244.1.4/32|DaemonSet',
    'bare|b|bare|10.244.1.5/32|',
    'static|b|static|10.244.1.6/32|Node',
    'stopped|b|stopped|10.244.1.7/32|Job',
  ];
  const running = {
    same: '10.244.1.1',
    x: '10.244.1.3',
    y: '10.244.1.2',
    z: '10.244.1.40',
    bare: '10.244.1.50',
    static: '10.244.1.60',
    newer: '10.244.1.70',
  };
  expect(await recreate(recorded, running)).toEqual({
    deleted: ['-n a delete pods swapped-1 swapped-2', '-n b delete pods moved'],
    notes: [
      'recreated 3 pods with a new address since the backup: a/swapped-1, a/swapped-2, b/moved',
      expect.stringContaining('no controller would recreate them: b/bare, b/static'),
    ],
  });
});

test('leaves the pods of other network plugins alone', async () => {
  expect(await recreate(['a|a|web||ReplicaSet'], { a: '10.244.1.1' })).toEqual({ deleted: [], notes: [] });
});
