import { describe, expect, test } from 'vitest';
import { type ClusterVars, nodeMetadataPlay, roleVars } from '../../entries/cluster.ts';
import { fakeHosts } from '../../entries/testing.ts';
import { stepsFor } from '../../lib/engine/select-plays.ts';
import type { Playbook } from '../../lib/index.ts';
import { createCluster, withoutLeavingHosts } from '../../lib/inventory/index.ts';
import { backupPlaybook } from '../../playbooks/backup.ts';
import { defrag } from '../../playbooks/defrag.ts';
import { patch } from '../../playbooks/patch.ts';
import { remove } from '../../playbooks/remove.ts';
import { renew } from '../../playbooks/renew.ts';
import { reset } from '../../playbooks/reset.ts';
import { site } from '../../playbooks/site.ts';
import { upgrade } from '../../playbooks/upgrade.ts';
import { verifyPlaybook } from '../../playbooks/verify.ts';
import { type Loaded, loadFixture } from '../support/inventory.ts';

type Groups = Readonly<Record<string, readonly string[]>>;

const version = 'versions: { kubernetes: "1.34.11" }\n';

function load(groups: Groups, vars = '', leaving: readonly string[] = [], files = {}): Promise<Loaded> {
  const names = [...new Set(Object.values(groups).flat())];
  const hosts = Object.fromEntries(
    names.map((name, i) => [
      name,
      { address: `10.0.0.${i + 1}`, ...(leaving.includes(name) && { state: 'leaving' as const }) },
    ]),
  );
  return loadFixture({ hosts, groups, files: { 'all.yaml': version + vars, ...files } });
}

const clusterOf = (inventory: Loaded) => createCluster(inventory, ['workers', 'etcd']);

/** Returns each step of the playbook on each host in order, with its parsed vars. */
function listSteps(book: Playbook<string, ClusterVars>, inventory: Loaded) {
  const hosts = withoutLeavingHosts(inventory.hosts);
  return book.build(createCluster(inventory, book.optional)).flatMap((play) =>
    play.hosts.flatMap((host) =>
      stepsFor(play, host).map((step) => ({
        role: step.role,
        host: host.name,
        vars: step.prepare(host, hosts).vars,
      })),
    ),
  );
}

test.each([site, upgrade, patch, renew, defrag, verifyPlaybook, backupPlaybook, reset({ 'whole-cluster': true })])(
  '$name accepts one machine without the group workers',
  async (book) => {
    const inventory = await load({ controlPlane: ['a'] });
    expect(inventory.notes).toEqual([]);
    expect(listSteps(book, inventory).length).toBeGreaterThan(0);
  },
);

test.each([site, upgrade, renew])('$name treats a host in both groups as one control-plane node', async (book) => {
  const steps = async (workers: readonly string[]) =>
    listSteps(book, await load({ controlPlane: ['a', 'b', 'c'], workers })).map(({ role, host }) => `${host} ${role}`);
  expect(await steps(['b', 'c', 'w'])).toEqual(await steps(['w']));
});

const controlPlane = { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' };
const spot = { key: 'spot', value: 'yes', effect: 'NoSchedule' };
const withSpot = 'node: { taints: { spot: "yes:NoSchedule" } }';

test.each<[string, readonly string[], string, readonly unknown[]]>([
  ['no workers', [], '', [[]]],
  ['a worker', ['w'], '', [undefined, undefined]],
  ['both groups', ['a', 'w'], '', [[], undefined]],
  ['both groups, and true', ['a'], 'kubeadm: { taintControlPlanes: true }', [[]]],
  ['true without workers', [], 'kubeadm: { taintControlPlanes: true }', [undefined]],
  ['false with a worker', ['w'], 'kubeadm: { taintControlPlanes: false }', [[], undefined]],
  ['taints without workers', [], withSpot, [[spot]]],
  ['taints with a worker', ['w'], withSpot, [[controlPlane, spot], [spot]]],
])('taints at registration: %s', async (_, workers, vars, expected) => {
  const { all, group } = clusterOf(await load({ controlPlane: ['a'], workers }, vars));
  expect(all.hosts.map((host) => roleVars(group).kubeadmJoin(host).taints)).toEqual(expected);
});

test.each([
  [[], /your pods will stay Pending/],
  [['a'], /has no effect on a host that is also in workers/],
])('taintControlPlanes: true with the workers %j is noted', async (workers, note) => {
  const { notes } = await load({ controlPlane: ['a'], workers }, 'kubeadm: { taintControlPlanes: true }');
  expect(notes).toEqual([expect.stringMatching(note)]);
});

test.each([
  ['', { pools: [], servers: [], keepSources: true }],
  ['chrony: { waitForSync: 5 }', { pools: [], servers: [], keepSources: true }],
  ['chrony: { keepSources: false }', { pools: ['pool.ntp.org'], servers: [] }],
  ['chrony: { allow: [10.0.0.0/8] }', { pools: ['pool.ntp.org'], servers: [] }],
  ['chrony: { nts: true }', { pools: ['pool.ntp.org'], servers: [] }],
  ['chrony: { servers: [10.0.0.9] }', { pools: [], servers: ['10.0.0.9'] }],
])('the time sources with %j', async (vars, expected) => {
  expect((await load({ controlPlane: ['a'] }, vars)).hosts[0]?.vars.chrony).toMatchObject(expected);
});

describe('the node metadata play', () => {
  const groups = { controlPlane: ['a', 'b', 'c'], workers: ['a', 'v', 'w'], gpu: ['w'] };
  const files = { 'gpu.yaml': 'node: { labels: { gpu: "true", zone: null }, taints: { spot: "yes:NoSchedule" } }' };

  test.each([
    [undefined, ['a', 'b', 'c'], ['a', 'b', 'c', 'v', 'w']],
    [['w'], ['w'], ['w']],
    [
      ['w', 'b'],
      ['b', 'w'],
      ['b', 'w'],
    ],
  ])('with the limit %j runs on %j for the Nodes %j', async (limit, runOn, names) => {
    const inventory = await load(groups, 'node: { labels: { zone: a, site: b } }', [], files);
    const play = nodeMetadataPlay({
      ...clusterOf(inventory),
      ...(limit && { isSelected: (name) => limit.includes(name) }),
    });
    const steps = listSteps({ name: 'test', build: () => [play] }, inventory);
    const describeNode = (name: string) =>
      name === 'w'
        ? { name, labels: { site: 'b', gpu: 'true' }, annotations: {}, taints: [spot] }
        : {
            name,
            labels: { zone: 'a', site: 'b' },
            annotations: {},
            taints: [],
            ...(name === 'a' && { taintControlPlane: false }),
          };
    expect(steps.map(({ host }) => host)).toEqual(runOn);
    expect(steps[0]?.vars).toEqual(expect.objectContaining({ runOn, nodes: names.map(describeNode) }));
  });
});

describe('remove', () => {
  const book = remove({ wait: 300 });
  const three = ['a', 'b', 'c'];

  test.each<[string, Groups, readonly string[], readonly string[]]>([
    ['two of three machines', { controlPlane: three }, ['a', 'b'], ['calico']],
    ['two of three in both groups', { controlPlane: three, workers: three }, ['a', 'b'], ['calico']],
    ['one of two workers', { controlPlane: three, workers: ['v', 'w'] }, ['w'], []],
    ['the last worker', { controlPlane: three, workers: ['w'] }, ['w'], ['node-metadata']],
  ])('prepares for %s before the drain', async (_, groups, leaving, expected) => {
    const roles = new Set(listSteps(book, await load(groups, '', leaving)).map(({ role }) => role));
    const order = [...roles].filter((role) => ['node-metadata', 'calico', 'kubeadm-leave'].includes(role));
    expect(order).toEqual([...expected, 'kubeadm-leave']);
  });

  test("takes a removed node off the list of the serving certificates' approver", async () => {
    const vars = 'kubeadm: { kubelet: { serverTLSBootstrap: true } }';
    const steps = listSteps(book, await load({ controlPlane: ['a'], workers: ['v', 'w'] }, vars, ['w']));
    expect(steps.filter(({ role }) => role === 'certificate-schedule')).toMatchObject([
      { host: 'a', vars: { servingNodes: [{ name: 'a' }, { name: 'v' }] } },
    ]);
  });

  test.each([
    ['leaves a control-plane node without the timers alone', '', []],
    ['goes on to update the timers that a node has', 'yes', ['backup-schedule', 'certificate-schedule']],
  ])('%s', async (_, exists, expected) => {
    const inventory = await load({ controlPlane: ['a'], workers: ['v', 'w'] }, '', ['w']);
    const hosts = withoutLeavingHosts(inventory.hosts);
    const timers = book
      .build(createCluster(inventory, book.optional))
      .flatMap(({ steps }) => steps.filter(({ role }) => role.endsWith('-schedule')));
    const answer = (_name: string, script: string) => {
      if (script === '' || /^\[ ! -e \S+ \] \|\| echo yes$/m.test(script)) return exists;
      throw new Error('another probe');
    };

    const continued: string[] = [];
    for (const step of timers) {
      await fakeHosts({ hosts, answer })
        .run(step, 'a')
        .catch(({ message }) => continued.push(message.includes('another probe') ? step.role : message));
    }
    expect([timers.length, continued]).toEqual([2, expected]);
  });

  test('refuses the last worker if the vars keep the control plane tainted', async () => {
    const inventory = await load({ controlPlane: ['a'], workers: ['w'] }, 'kubeadm: { taintControlPlanes: true }', [
      'w',
    ]);
    expect(() => listSteps(book, inventory)).toThrow('no worker would remain');
  });
});
