import { expect, test } from 'vitest';
import { clusterVars } from '../../../cluster/vars.ts';
import { checkChanges, findChange } from '../../../commands/change-nodes/plan.ts';
import { isAfterChange } from '../../../commands/change-nodes/site-steps.ts';
import { tasks } from '../../../lib/index.ts';
import { fakeHosts } from '../../../lib/testing/test-hosts.ts';

const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' } });

/** `joined` and `desired` are a group and the last number of an address, such as `workers 5`. */
function node(joined: string, desired = joined, change?: object) {
  const [[oldGroup, oldAddress], [group = '', address]] = [joined.split(' '), desired.split(' ')];
  const name = `n${oldAddress}`;
  return {
    host: { name, address: `10.0.0.${address}`, groups: [group], vars },
    observation: {
      unfinished: [],
      foreign: undefined,
      member: undefined,
      change: change && JSON.stringify(change),
      node: { name, isControlPlane: oldGroup === 'controlPlane', addresses: [`10.0.0.${oldAddress}`], etcd: undefined },
    },
  };
}

const move = { kind: 'address', from: '10.0.0.5', to: '10.0.0.6' };

test.each([
  ['an unchanged node', node('workers 5'), undefined],
  ['a new address', node('workers 5', 'workers 6'), move],
  ['a drained node with a new address', node('workers 5', 'workers 6', { kind: 'drained' }), move],
  ['a drained node with its old address', node('workers 5', 'workers 5', { kind: 'drained' }), { kind: 'drained' }],
  ['a node whose kubelet has already moved', node('workers 6', 'workers 6', move), move],
  ['a promotion', node('workers 5', 'controlPlane 5'), { kind: 'leave', from: 'worker' }],
  ['a demotion', node('controlPlane 5', 'workers 5'), { kind: 'leave', from: 'control-plane' }],
])('finds the change of %s', (_, { host, observation }, change) => {
  expect(findChange(host, observation)).toEqual(change);
});

function check(nodes: readonly ReturnType<typeof node>[]) {
  const changes = nodes.flatMap(({ host, observation }) => {
    const change = findChange(host, observation);
    return change === undefined ? [] : [[host.name, change] as const];
  });
  return checkChanges(nodes, new Map(changes)).map(({ message }) => message);
}

test.each([
  ['in the same run as an address', [node('controlPlane 1'), node('workers 5', 'controlPlane 6')]],
  ['would keep its role', [node('controlPlane 1', 'workers 1'), node('workers 5', 'controlPlane 5')]],
  ['10.0.0.6 has not finished', [node('workers 6', 'workers 7', move)]],
  [
    'n2 takes its previous address',
    [node('controlPlane 1', 'controlPlane 3'), node('controlPlane 2', 'controlPlane 1')],
  ],
])('refuses: %s', (message, nodes) => {
  expect(check(nodes)).toContainEqual(expect.stringContaining(message));
});

test("refuses vars that bind the kubelet to the node's previous address", () => {
  const { host, observation } = node('workers 5', 'workers 6');
  const bound = (address: string) => {
    const kubeadm = { ...vars.kubeadm, kubeletExtraArgs: { address } };
    return check([node('controlPlane 1'), { host: { ...host, vars: { ...vars, kubeadm } }, observation }]);
  };
  expect(bound('10.0.0.5')).toEqual(['kubeadm.kubeletExtraArgs.address has its previous address 10.0.0.5']);
  expect(bound('10.0.0.6')).toEqual([]);
});

test('workers may exchange their addresses', () => {
  expect(check([node('controlPlane 1'), node('workers 5', 'workers 6'), node('workers 6', 'workers 5')])).toEqual([]);
});

test('prepares a worker for its promotion, and does not repair its missing control plane', async () => {
  const { host } = node('workers 5', 'controlPlane 5');
  const mayRun = isAfterChange(new Map([[host.name, { kind: 'leave', from: 'worker' }]]));
  const selected = new Set<string>();
  const step = tasks('test', async (context) => {
    for (const role of ['kubeadm-files', 'kube-images', 'control-plane-repair'])
      if (await mayRun(context, host, role)) selected.add(role);
  });
  await fakeHosts({ hosts: [host], answer: () => '' }).run(step, host.name);
  expect([...selected]).toEqual(['kube-images']);
});
