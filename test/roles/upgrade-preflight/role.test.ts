import { expect, test } from 'vitest';
import { backup } from '../../../roles/backup/index.ts';
import { upgradePreflight } from '../../../roles/upgrade-preflight/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { closedBudget, debugPod, drainOutput, podObject, webPod } from '../../support/drain-outputs.ts';
import { allAt, controlPlaneNames, fakeCluster, type Outputs, old, type Versions } from '../fake-cluster.ts';

type Vars = Omit<Parameters<typeof upgradePreflight>[0], 'version'>;

const runPreflight = (start: Versions, to: string, outputs: Outputs = {}, vars: Partial<Vars> = {}, on = 'mn01') => {
  const cluster = fakeCluster(start, outputs);
  const step = upgradePreflight({ ...clusterInput({ version: to }), containerd: '2.0.1', ...vars });
  return { cluster, result: cluster.run(step, on) };
};

const pin = (imageTag: string) => ({ etcd: { image: { imageTag } } });
const unmanagedPod = drainOutput([debugPod]);

/** Columns: case, current versions, target version, probe outputs, vars, expected message. */
test.each<[string, Versions, string, Outputs, Partial<Vars>, RegExp]>([
  ['a skipped minor version', allAt('1.31.4'), '1.33.1', {}, {}, /1\.33\.1 would skip a minor version/],
  ['a downgrade', allAt('1.31.4'), '1.31.1', {}, {}, /newer than 1\.31\.1: downgrades/],
  ['a kubelet that is too old', { ...allAt('1.31.4'), kubelet: '1.28.1' }, '1.32.1', {}, {}, /kubelets too old/],
  ['a control plane that is down', allAt(old), '1.30.1', { down: ['mn02'] }, {}, /not Ready: mn02/],
  [
    'a control-plane node outside the inventory',
    { ...allAt(old), controlPlanes: { ...allAt(old).controlPlanes, mn09: old } },
    '1.30.1',
    {},
    {},
    /control-plane pods exist on mn09/,
  ],
  ['an alarm', allAt(old), '1.30.1', { alarms: '{"alarms":[{"memberID":161,"alarm":1}]}' }, {}, /alarm NOSPACE on a1/],
  ['a full disk', allAt(old), '1.30.1', { host: ['free 1500', 'etcd 700'] }, {}, /1500 MiB are free.* 700 MiB/],
  [
    'a removed kubelet flag',
    allAt('1.33.6'),
    '1.34.1',
    { host: ['flag cloud-config'] },
    {},
    /kubelet 1\.34\.1 would not start with --cloud-config \(removed in 1\.34\)/,
  ],
  [
    'a removed API server flag',
    allAt('1.32.6'),
    '1.33.1',
    {},
    { apiServer: { extraArgs: { 'cloud-config': '/x' } } },
    /kube-apiserver 1\.33\.1 would not start with --cloud-config/,
  ],
  ['cgroup v1', allAt('1.34.6'), '1.35.1', { host: ['cgroup tmpfs'] }, {}, /kubelet 1\.35\.1 .*cgroup v1/],
  ['containerd 1', allAt('1.38.0'), '1.39.0', { etcd: '3.7.0' }, { containerd: '1.7.24' }, /needs containerd 2/],
  ['a cAdvisor flag', allAt('1.36.4'), '1.37.2', { etcd: '3.6.8', host: ['flag containerd'] }, {}, /removed in 1\.37/],
  ['a pin that kubeadm cannot start', allAt('1.35.6'), '1.36.1', {}, pin('3.5.32-0'), /etcd 3\.5\.32 would not start/],
  ['a pin that downgrades etcd', allAt('1.34.3'), '1.35.1', { etcd: '3.6.5' }, pin('3.5.32-0'), /downgraded/],
  ['a skipped minor version of etcd', allAt('1.36.4'), '1.37.2', {}, {}, /etcd runs 3\.5\.33.*skip/],
  [
    'an older Calico',
    allAt('1.35.6'),
    '1.36.1',
    {},
    { calico: '3.28.0', refuseCalicoDowngrade: true },
    /3.28.0 would replace it/,
  ],
  ['a policy that Calico drops', allAt('1.35.6'), '1.36.1', {}, { calico: '3.32.1' }, /policy\/default/],
  ['a certificate that has expired', allAt(old), '1.30.1', { host: ['expired /x.crt'] }, {}, /\/x\.crt has expired/],
  [
    'a removed API in use',
    allAt('1.31.6'),
    '1.32.1',
    {
      metrics:
        'apiserver_requested_deprecated_apis{group="flowcontrol.apiserver.k8s.io",removed_release="1.32",resource="flowschemas",version="v1beta3"} 1',
    },
    {},
    /removed in 1\.32\.1 .*: flowcontrol\.apiserver\.k8s\.io\/v1beta3 flowschemas/,
  ],
  ['a pod without a controller', allAt(old), '1.30.1', { drain: unmanagedPod }, {}, /default\/debug/],
])('upgrade-preflight refuses %s and changes nothing', async (_, start, to, outputs, vars, message) => {
  const { cluster, result } = runPreflight(start, to, outputs, vars);
  await expect(result).rejects.toMatchObject({ code: 'Refused', message: expect.stringMatching(message) });
  expect(cluster.appliedChanges).toEqual([]);
});

test('upgrade-preflight passes on a healthy cluster', async () => {
  for (const on of [...controlPlaneNames, 'wn01']) {
    expect((await runPreflight(allAt('1.33.6'), '1.34.1', {}, {}, on).result).notes).toEqual([]);
  }
});

test.each<[string, string, string, Outputs, Partial<Vars>]>([
  ['etcd that needs the intermediate release', '1.33.6', '1.34.3', { etcd: '3.5.21' }, {}],
  ['the same before 3.7', '1.36.4', '1.37.2', { etcd: '3.6.8' }, {}],
  ['a pinned etcd 3.5 before 1.36', '1.34.3', '1.35.1', { etcd: '3.5.21' }, pin('3.5.21-0')],
  ['containerd 1 before 1.39', '1.37.4', '1.38.0', { etcd: '3.7.0' }, { containerd: '1.7.24' }],
  [
    'cgroup v1 that the kubelet allows',
    '1.34.6',
    '1.35.1',
    { host: ['cgroup tmpfs'] },
    { kubelet: { failCgroupV1: false } },
  ],
])('upgrade-preflight accepts %s', async (_, from, to, outputs, vars) => {
  expect((await runPreflight(allAt(from), to, outputs, vars).result).said()).toEqual([]);
});

test('upgrade-preflight checks the upgrade path of external etcd', async () => {
  const external = { endpoints: ['https://10.0.0.51:2379'], caFile: '/a', certFile: '/b', keyFile: '/c' };
  const run = (vars: Partial<Vars>) =>
    runPreflight(allAt('1.34.3'), '1.35.1', {}, { etcd: { external }, ...vars }).result;
  await expect(run({ etcdVersion: '3.7.0' })).rejects.toThrow(/3\.5\.33.*skip a minor/);
  await run({ etcdVersion: '3.6.14' });
  await run({});
});

test('a budget that allows no disruption produces a note, not a refusal', async () => {
  const drain = drainOutput([webPod]);
  const { result } = runPreflight(allAt(old), '1.30.1', { drain, budgets: [closedBudget] }, {}, 'wn01');
  expect((await result).notes).toEqual([expect.stringMatching(/PodDisruptionBudget shop\/web .*wn01/)]);
});

const endingPod = drainOutput([podObject('ci/build', '', { restartPolicy: 'Never' })]);
const resumed = { ...allAt(old), lease: 'upgrade: kubelet; me' };

test.each<[string, Versions, string, string, Partial<Vars>, RegExp | undefined]>([
  ['a budget that needs all pods', allAt(old), '1.30.1', drainOutput([webPod]), {}, undefined],
  ['a pod without a controller and a new runc', allAt(old), old, unmanagedPod, { runc: '1.3.1' }, /default\/debug/],
  ['that pod in a resumed run', resumed, old, unmanagedPod, { runc: '1.3.1' }, undefined],
  ['that pod and no drain', allAt(old), old, unmanagedPod, { runc: '1.3.0' }, undefined],
  ['a pod that may end and a new kubelet', allAt(old), '1.30.1', endingPod, {}, undefined],
  ['a pod that may end and a new runc', allAt(old), old, endingPod, { runc: '1.3.1' }, undefined],
  ['an old API server outside --limit', allAt(old), '1.30.1', drainOutput(), { skippedHosts: ['mn02'] }, /out mn02/],
  ['a current API server outside --limit', allAt(old), old, drainOutput(), { skippedHosts: ['mn02'] }, undefined],
])('the checks of a worker with %s', async (_, start, to, drain, vars, refusal) => {
  const { result } = runPreflight(start, to, { drain, budgets: [closedBudget] }, vars, 'wn01');
  const outcome = await result.then(
    () => 'passed',
    (error) => error.message,
  );
  expect(outcome).toMatch(refusal ?? /^passed$/);
});

test('the pre-upgrade backup fails if its directory cannot be created', async () => {
  const cluster = fakeCluster(allAt(old));
  const step = backup({ directory: '/etc/hostname/none', cluster: 'lab', versions: {}, before: '1.30.1' });
  await expect(cluster.run(step, 'mn01')).rejects.toThrow(/ENOTDIR/);
});

test.each([
  ['the control plane', 'mn01', old],
  ['a drain', 'wn01', '1.30.1'],
  ['both', 'mn01', '1.30.1'],
])('a webhook that rejects the pods of %s refuses the upgrade once, unless it is ignored', async (_, on, to) => {
  const dryRun = 'Internal error occurred: failed calling webhook "a.example": gone';
  const message =
    'the API server would reject the pods of Deployment kube-system/coredns: failed calling webhook "a.example": gone';
  await expect(runPreflight(allAt(old), to, { dryRun }, {}, on).result).rejects.toMatchObject({ message });
  const { notes } = await runPreflight(allAt(old), to, { dryRun }, { ignoreAdmissionErrors: true }, on).result;
  expect(notes).toContainEqual(expect.stringContaining(message));
});

test('a dry run that fails for another reason than admission is a note', async () => {
  const { result } = runPreflight(allAt(old), old, { dryRun: 'etcdserver: leader changed' });
  expect((await result).notes).toEqual([expect.stringMatching(/^cannot tell whether .*coredns: etcdserver: leader/)]);
});

test.each([
  [['web-1'], [expect.stringMatching(/^the drain of wn01 evicts every endpoint of webhook a\.example /)]],
  [['web-1', 'web-2'], []],
])('the notes for a webhook with the endpoints %j', async (names, notes) => {
  const drain = drainOutput([webPod]);
  const service = { namespace: 'shop', name: 'web' };
  const webhook = { name: 'a.example', failurePolicy: 'Fail', rules: [{}], clientConfig: { service } };
  const slice = {
    metadata: { namespace: 'shop', labels: { 'kubernetes.io/service-name': 'web' } },
    endpoints: names.map((name) => ({ targetRef: { namespace: 'shop', name } })),
  };
  const probes = {
    webhooks: JSON.stringify({
      kind: 'ValidatingWebhookConfigurationList',
      items: [{ metadata: { name: 'a' }, webhooks: [webhook] }],
    }),
    'webhook-backends': JSON.stringify({ kind: 'EndpointSliceList', items: [slice] }),
  };
  expect((await runPreflight(allAt(old), '1.30.1', { drain, probes }, {}, 'wn01').result).notes).toEqual(notes);
});

test('a Node without a kubelet version is not too old', async () => {
  expect((await runPreflight({ ...allAt('1.33.6'), kubelet: '' }, '1.34.1').result).notes).toEqual([]);
});
