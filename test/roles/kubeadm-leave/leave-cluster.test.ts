import { expect, test } from 'vitest';
import { fakeHosts, type RunResult } from '../../../lib/testing/index.ts';
import { kubeadmLeave } from '../../../roles/kubeadm-leave/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { inventory, kubeadmStateOutput, membershipOutput } from '../../support/kubernetes-hosts.ts';

const mn03 = { name: 'mn03', address: '10.0.0.33', groups: ['controlPlane'] };

/** What etcdView's script prints, with these members healthy. */
function etcdSays(healthy: readonly string[]): string {
  const hosts = inventory.filter(({ groups }) => groups.includes('controlPlane'));
  const members = hosts.map(({ name, address }, i) => ({
    ID: i + 161,
    name,
    peerURLs: [`https://${address}:2380`],
    clientURLs: [`https://${address}:2379`],
  }));
  const health = hosts.map(({ name, address }) => ({
    endpoint: `https://${address}:2379`,
    health: healthy.includes(name),
  }));
  return [JSON.stringify({ members }), '{}', JSON.stringify(health), '[]'].join('\n@@\n');
}

interface Last {
  /** what its Node says */
  readonly node?: string;
  /** a kubelet reports as that Node */
  readonly reports?: boolean;
}
const ready = 'mn03|True|10.0.0.33|v1.29.6|{}|';

/** The role on one control plane, with mn03 switched off. */
async function run(on: string, healthy: readonly string[], last: Last = {}): Promise<RunResult> {
  const { node = 'mn03|Unknown|10.0.0.33|v1.29.6|{}|', reports = false } = last;
  const made = fakeHosts({
    // As the engine gives it: without those who leave.
    hosts: inventory.map((host) => (host.name === 'mn03' ? { ...host, groups: [] } : host)),
    answer(name, script) {
      if (name === 'mn03') return undefined;
      if (script.includes('alarm list')) return etcdSays(healthy);
      if (script.includes('kube-node-lease')) return reports ? 'yes' : '';
      if (script.includes('@@ ')) return membershipOutput({ node });
      return script.includes('unfinished init') || script === '' ? kubeadmStateOutput.controlPlane : 'no';
    },
  });
  return made.run(kubeadmLeave({ ...clusterInput(), leaving: [mn03] }), on);
}

test('a control plane that is off: one that stays removes its member, then its Node, and tells to keep it off', async () => {
  const done = await run('mn01', ['mn01', 'mn02']);
  expect(done.said()).toEqual([
    'mn01: command etcd member mn03 (a3) removed',
    'mn01: gate etcd is whole with mn01',
    'mn01: command Node mn03 and its pods deleted',
  ]);
  expect(done.notes.join('\n')).toMatch(/3 voting members, 2 healthy without mn03[^]*keep it off/);
});

test('a machine that was switched off a moment ago is dead, though its Node is still Ready', async () => {
  const done = await run('mn01', ['mn01', 'mn02'], { node: ready });
  expect(done.said()).toContain('mn01: command etcd member mn03 (a3) removed');
});

test('only the first healthy control plane acts', async () => {
  expect((await run('mn02', ['mn01', 'mn02'])).said()).toEqual([]);
});

test('nothing is done when it is refused', async () => {
  await expect(run('mn01', ['mn01'])).rejects.toThrow('etcd would lose its quorum without mn03');
  await expect(run('mn01', ['mn01', 'mn02'], { node: ready, reports: true })).rejects.toThrow('its kubelet reports');
});

test.each([
  [
    'the last worker',
    { leaving: [{ name: 'wn01', address: '10.0.0.100', groups: ['workers'] }] },
    'no worker would stay',
  ],
])('known before the first connection: %s', (_name, more, said) => {
  const [host] = inventory;
  if (host === undefined) throw new Error('no host');
  const others = inventory.filter(({ groups }) => !groups.includes('workers'));
  expect(() => kubeadmLeave({ ...clusterInput(), ...more }).prepare(host, others)).toThrow(said);
});
