import { expect, test } from 'vitest';
import { backup } from '../../../roles/backup/index.ts';
import { upgradePreflight } from '../../../roles/upgrade-preflight/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { allAt, clusterOf, old, planes, type Says, type Versions } from './fake-cluster.ts';

type Vars = Omit<Parameters<typeof upgradePreflight>[0], 'version'>;

const look = (start: Versions, to: string, says: Says = {}, vars: Partial<Vars> = {}, on = 'mn01') => {
  const made = clusterOf(start, says);
  const step = upgradePreflight({ ...clusterInput({ version: to }), containerd: '2.0.1', ...vars });
  return { made, ran: made.run(step, on) };
};

const withRow = (row: string): string => `\t\n@@\n${row}\n@@\n`;
const alone = withRow('default\tdebug\tRunning\t\t\t');

/** What is otherwise, where the cluster is to go, and what is said. */
test.each<[string, Versions, string, Says, Partial<Vars>, RegExp]>([
  ['a minor version left out', allAt('1.31.4'), '1.33.1', {}, {}, /cannot be left out/],
  ['the way back', allAt('1.31.4'), '1.31.1', {}, {}, /there is no way back/],
  ['a kubelet that is too old', { ...allAt('1.31.4'), kubelet: '1.28.1' }, '1.32.1', {}, {}, /kubelets too old/],
  ['a control plane that is down', allAt(old), '1.30.1', { down: ['mn02'] }, {}, /not Ready: mn02/],
  [
    'a control plane that nobody knows',
    { ...allAt(old), runs: { ...allAt(old).runs, mn09: old } },
    '1.30.1',
    {},
    {},
    /pods of a control plane on mn09/,
  ],
  ['an alarm', allAt(old), '1.30.1', { alarms: '{"alarms":[{"memberID":161,"alarm":1}]}' }, {}, /alarm NOSPACE on a1/],
  ['a disk without room', allAt(old), '1.30.1', { host: ['free 1500', 'etcd 700'] }, {}, /1500 MiB are free.* 700 MiB/],
  [
    'a flag of the kubelet that is gone',
    allAt('1.33.6'),
    '1.34.1',
    { host: ['flag cloud-config'] },
    {},
    /kubelet of 1\.34\.1 would not start with --cloud-config \(gone since 1\.34\)/,
  ],
  [
    'a flag of the API server that is gone',
    allAt('1.32.6'),
    '1.33.1',
    {},
    { apiServer: { extraArgs: { 'cloud-config': '/x' } } },
    /kube-apiserver 1\.33\.1 would not start with --cloud-config/,
  ],
  ['cgroup v1', allAt('1.34.6'), '1.35.1', { host: ['cgroup tmpfs'] }, {}, /refuses hosts with cgroup v1/],
  ['containerd 1', allAt('1.35.6'), '1.36.1', {}, { containerd: '1.7.24' }, /needs containerd 2/],
  ['an etcd that 3.6 must not follow', allAt('1.33.6'), '1.34.1', { etcd: '3.5.21' }, {}, /etcd 3\.5\.21 had removed/],
  ['a certificate that has expired', allAt(old), '1.30.1', { host: ['expired /x.crt'] }, {}, /\/x\.crt has expired/],
  [
    'an API that is gone and asked for',
    allAt('1.31.6'),
    '1.32.1',
    {
      metrics:
        'apiserver_requested_deprecated_apis{group="flowcontrol.apiserver.k8s.io",removed_release="1.32",resource="flowschemas",version="v1beta3"} 1',
    },
    {},
    /no longer has: flowcontrol\.apiserver\.k8s\.io\/v1beta3 flowschemas/,
  ],
  ['a pod that nothing makes anew', allAt(old), '1.30.1', { load: alone }, {}, /default\/debug/],
])('refused without a write: %s', async (_, start, to, says, vars, said) => {
  const { made, ran } = look(start, to, says, vars);
  await expect(ran).rejects.toThrow(said);
  expect(made.appliedChanges).toEqual([]);
});

test('nothing is in the way of a whole cluster', async () => {
  for (const on of [...planes, 'wn01']) {
    expect((await look(allAt('1.33.6'), '1.34.1', {}, {}, on).ran).notes).toEqual([]);
  }
  // An etcd that stays what it is.
  const pinned = { etcd: { image: { imageTag: '3.5.21-0' } } };
  await look(allAt('1.33.6'), '1.34.1', { etcd: '3.5.21' }, pinned).ran;
});

test('a budget that lets no pod go is told of at once, and is no reason to refuse: it may open with the cordon', async () => {
  const load = withRow('shop\tweb-1\tRunning\tReplicaSet\t\t{"app":"web"}').replace(
    /$/,
    'shop\tweb\t0\t{"matchLabels":{"app":"web"}}',
  );
  const { ran } = look(allAt(old), '1.30.1', { load }, {}, 'wn01');
  expect((await ran).notes).toEqual([expect.stringMatching(/^shop\/web: no pod of wn01 may go now/)]);
});

test('without a backup nothing begins', async () => {
  const silent = clusterOf(allAt(old));
  const step = backup({ directory: '/etc/hostname/none', cluster: 'lab', versions: {}, before: '1.30.1' });
  await expect(silent.run(step, 'mn01')).rejects.toThrow(/ENOTDIR/);
});
