import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { fakeHosts, type RunResult } from '../../entries/testing.ts';
import { runcPath } from '../../kube/paths.ts';
import { nodeVersionsProbe } from '../../kube/upgrade/node-versions.ts';
import { sh, tasks } from '../../lib/index.ts';
import { backup } from '../../roles/backup/index.ts';
import { kubeadmUpgrade } from '../../roles/kubeadm-upgrade/index.ts';
import { kubeletUpgrade } from '../../roles/kubelet-upgrade/index.ts';
import { upgradedKubeletConfig } from '../../roles/kubelet-upgrade/kubelet.ts';
import { nodeDrained } from '../../roles/node-drained/index.ts';
import { describeSkippedContainerd, listDrainReasons } from '../../roles/node-drained/reasons.ts';
import { upgradePreflight } from '../../roles/upgrade-preflight/index.ts';
import { clusterInput } from '../support/cluster-settings.ts';
import { debugPod, drainOutput } from '../support/drain-outputs.ts';
import { inventory } from '../support/kubernetes-hosts.ts';
import { runOn, shells } from '../support/resource-harness.ts';
import { createFileTree, rebaseScript, recordCalls, stubCommands } from '../support/stub-commands.ts';
import { allAt, controlPlaneNames, fakeCluster, next, old, type Versions } from './fake-cluster.ts';

const runUpgrade = (on: string, start: Versions, check = false): Promise<RunResult> =>
  fakeCluster(start).run(kubeadmUpgrade({ ...clusterInput({ version: next }), step: 'upgrade' }), on, { check });

const upgradeStubs = { kubeadm: '', pgrep: 'exit 1', kubectl: `printf '%s:v${next}\\n' api controller scheduler` };

const onEveryHaproxy = (action: string): readonly string[] =>
  controlPlaneNames.map((name) => `${name}: command ${action} haproxy backend mn01`);

describe('kubeadm-upgrade', () => {
  const all = { mn01: old, mn02: old, mn03: old };

  test('runs upgrade apply on the first node while it is out of the load balancers', async () => {
    const result = await runUpgrade('mn01', { controlPlanes: all });
    expect(result.said()).toEqual([
      'mn01: gate the API server of mn01 is ready',
      'mn01: gate etcd is healthy with member mn01',
      ...onEveryHaproxy('drain'),
      'mn01: etcd move leadership away from mn01',
      'mn01: kubeadm-upgrade mn01',
      'mn01: gate the API server of mn01 is ready',
      'mn01: gate etcd is healthy with member mn01',
      'mn01: command certificate chain of kube-apiserver',
      ...onEveryHaproxy('enable'),
    ]);
    const script = result.appliedChanges.find(({ name }) => name === 'kubeadm-upgrade mn01')?.ran.at(-1)?.text;
    expect(await recordCalls(script, upgradeStubs)).toMatch(/^kubeadm upgrade apply v1\.29\.9 --yes /m);
  });

  test('runs upgrade node on the other nodes', async () => {
    const result = await runUpgrade('mn02', { controlPlanes: { ...all, mn01: next }, configured: next });
    const script = result.appliedChanges.find(({ name }) => name === 'kubeadm-upgrade mn02')?.ran.at(-1)?.text;
    expect(await recordCalls(script, upgradeStubs)).toMatch(/^kubeadm upgrade node --ignore/m);
  });

  test('resumes by restoring manifests, starting the kubelet and waiting for the API server', async () => {
    const resume = kubeadmUpgrade({ ...clusterInput({ version: next }), step: 'resume' });
    expect((await fakeCluster({ controlPlanes: all }).run(resume, 'mn02')).said()).toEqual([
      'mn02: command restore missing control-plane manifests',
      'mn02: service kubelet.service',
      'mn02: gate the API server of mn02 is ready',
    ]);
  });

  test('plans the upgrade under --check without running kubeadm', async () => {
    const result = await runUpgrade('mn01', { controlPlanes: all }, true);
    expect(result.said()).toContain('mn01: kubeadm-upgrade mn01');
    expect(result.appliedChanges.flatMap((change) => change.ran)).toEqual([]);
  });
});

const packages = {
  deb: { uri: 'https://p/deb/', suite: '/', key: { url: 'https://p/key' } },
  rpm: { baseurl: 'https://p/rpm/', key: { url: 'https://p/key' } },
};

describe('kubelet-upgrade', () => {
  const vars = { ...packages, version: next };

  test('refuses until every API server is upgraded', async () => {
    const cluster = fakeCluster({ controlPlanes: { mn01: next, mn02: next, mn03: old }, configured: next });
    await expect(cluster.run(kubeletUpgrade(vars), 'wn01')).rejects.toThrow(
      /API server of mn03 is not upgraded to 1\.29\.9/,
    );
    expect(cluster.appliedChanges).toEqual([]);
  });
});

test('kubelet-upgrade waits for a stable kubelet after a minor upgrade', async () => {
  const step = kubeletUpgrade({ ...packages, version: '1.30.1' });
  const result = await fakeCluster({ ...allAt('1.30.1'), kubelet: old }, { packages: '1.30.1' }).run(step, 'wn01');
  expect(result.said().slice(-3)).toEqual([
    'wn01: command restart the kubelet of wn01 at 1.30.1',
    'wn01: gate the kubelet of wn01 has been running for 30 s',
    'mn01: gate Node wn01 and its kube-system pods are Ready',
  ]);
});

test.each([
  ['wn01', '1.33.4', { stopsApiServer: false, waits: false }],
  ['mn02', '1.33.4', { stopsApiServer: true, waits: false }],
  ['mn02', '1.34.0', { stopsApiServer: false, waits: false }],
  ['mn02', '1.30.3', { stopsApiServer: true, waits: true }],
])('kubelet-upgrade on %s from %s to 1.34.3: %j', async (name, kubelet, expected) => {
  const cluster = fakeCluster({ ...allAt('1.34.3'), kubelet }, { packages: '1.34.3' });
  const result = await cluster.run(kubeletUpgrade({ ...packages, version: '1.34.3' }), name);
  const scripts = result.appliedChanges.flatMap(({ ran }) => ran.map(({ text }) => text));
  expect({
    stopsApiServer: scripts.some((text) => /kill -TERM[^]*systemctl restart kubelet/.test(text)),
    waits: result.said().some((line) => line.includes('running for 30 s')),
  }).toEqual(expected);
});

test('pods without a controller block only Nodes that will be drained', async () => {
  const controlPlanes = { mn01: next, mn02: next, mn03: next };
  const drain = drainOutput([debugPod]);
  const runPreflight = (kubelet: string, deleteUnmanagedPods = false) =>
    fakeCluster({ controlPlanes, configured: next, kubelet }, { drain }).run(
      upgradePreflight({ ...clusterInput({ version: next }), containerd: '1.7.2', deleteUnmanagedPods }),
      'wn01',
    );
  await expect(runPreflight(old)).rejects.toThrow('default/debug');
  await runPreflight(old, true);
  await runPreflight(next);
});

test('a backup is taken before an upgrade, but not once it has started', async () => {
  const controlPlanes = { mn01: old, mn02: old, mn03: old };
  const planBackup = async (configured: string): Promise<readonly string[]> => {
    const step = backup({ directory: '/backups', cluster: 'lab', versions: {}, before: next });
    return (await fakeCluster({ controlPlanes, configured }).run(step, 'mn01', { check: true })).said();
  };
  expect(await planBackup(old)).toEqual(['mn01: backup lab']);
  expect(await planBackup(next)).toEqual([]);
});

const desired = { kubelet: next, containerd: '1.7.2', runc: '1.1.5' };

test('listDrainReasons lists only the components that change', () => {
  expect(listDrainReasons(desired, desired)).toEqual([]);
  expect(listDrainReasons({ ...desired, kubelet: old, runc: '' }, desired)).toEqual([
    'runc missing → 1.1.5',
    `kubelet ${old} → ${next}`,
  ]);
});

test.each(shells)('nodeVersionsProbe reads the kubelet, containerd and runc versions (%s)', async (shell) => {
  const kubectl = `echo 'wn01|True|10.0.0.100|v${old}|{}|False'`;
  const probe = nodeVersionsProbe('wn01', runcPath);
  const parse = (out: Buffer) => probe.parse(out);
  const { code, stdout } = await runOn(shell, probe.script, { path: [await stubCommands({ kubectl })] });
  expect(code).toBe(0);
  expect(parse(stdout).kubelet).toBe(old);
  const text = `containerd containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+deb12u1\nrunc version 1.1.5+ds1\n`;
  expect(parse(Buffer.from(text))).toEqual({ containerd: '1.6.20', runc: '1.1.5', kubelet: '' });
});

test('nodeVersionsProbe reports why the Node cannot be read', async () => {
  const probe = nodeVersionsProbe('wn01', runcPath);
  const path = [await stubCommands({ kubectl: 'echo warning >&2; echo Unauthorized >&2; exit 1' })];
  const { stdout } = await runOn('dash', probe.script, { path });
  expect(probe.parse(stdout)).toMatchObject({ kubelet: '', problem: 'Unauthorized' });
});

test('node-drained needs no control-plane node if the versions are current', async () => {
  const output = `containerd containerd x v1.7.2 y\nrunc version 1.1.5\nwn01|True|10.0.0.100|v${next}|{}|False`;
  const cluster = fakeHosts({ hosts: inventory, answer: (name) => (name === 'wn01' ? output : undefined) });
  const result = await cluster.run(nodeDrained({ version: next, containerd: '1.7.2', runc: '1.1.5' }), 'wn01');
  expect(result.said()).toEqual([]);
});

test.each([
  ['1.34.3', '--node-ip=10.0.0.5 --pod-infra-container-image=r/pause:3.10'],
  ['1.36.3', '--node-ip=10.0.0.5'],
])('a worker that moves to %s keeps the flags %s', async (version, expected) => {
  const flags = 'var/lib/kubelet/kubeadm-flags.env';
  const root = await createFileTree({ [flags]: 'A="--node-ip=10.0.0.5 --pod-infra-container-image=r/pause:3.10"\n' });
  const resource = upgradedKubeletConfig('wn01', { version, ignorePreflightErrors: [], kubelet: {} });
  const { appliedChanges } = await fakeHosts({ hosts: inventory, answer: () => '' }).run(
    tasks('configure', async ({ ensure }) => {
      await ensure(resource);
    }),
    'wn01',
  );
  const script = rebaseScript(root, sh`eval ${appliedChanges[0]?.ran[0]?.text ?? 'false'}`);
  expect(await runOn('dash', script, { path: [await stubCommands({ kubeadm: '' })] })).toMatchObject({ code: 0 });
  expect(readFileSync(`${root}/${flags}`, 'utf8')).toBe(`A="${expected}"\n`);
});

test.each([
  ['2.0.11', '2.2.7', '2.1'],
  ['1.7.34', '2.2.7', '2.0'],
  ['1.6.39', '2.3.4', '2.0'],
  ['1.6.39', '2.0.11', undefined],
  ['1.7.34', '2.3.4', undefined],
  ['2.2.7', '2.3.4', undefined],
  ['2.3.4', '1.7.34', undefined],
  ['', '2.3.4', undefined],
])('containerd %j to %s skips %s', (from, to, skipped) => {
  expect(describeSkippedContainerd(from, to)?.match(/pass through ([\d.]+),/)?.[1]).toBe(skipped);
});
