import { describe, expect, test } from 'vitest';
import { fakeHosts, type RunResult } from '../../../lib/testing/index.ts';
import { backup } from '../../../roles/backup/index.ts';
import { kubeadmUpgrade } from '../../../roles/kubeadm-upgrade/index.ts';
import { kubeletUpgrade } from '../../../roles/kubelet-upgrade/index.ts';
import { nodeDrained } from '../../../roles/node-drained/index.ts';
import { listDrainReasons, nodeVersionsProbe } from '../../../roles/node-drained/reasons.ts';
import { upgradePreflight } from '../../../roles/upgrade-preflight/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';
import { allAt, clusterOf, next, old, planes, type Versions } from './fake-cluster.ts';

const upgraded = (on: string, start: Versions, check = false): Promise<RunResult> =>
  clusterOf(start).run(kubeadmUpgrade({ ...clusterInput({ version: next }), step: 'upgrade' }), on, { check });

const everywhere = (what: string): readonly string[] => planes.map((name) => `${name}: command haproxy ${what}`);

describe('a control plane', () => {
  const all = { mn01: old, mn02: old, mn03: old };

  test('the first applies: out of the balancers, upgraded, whole, in again', async () => {
    const done = await upgraded('mn01', { runs: all });
    expect(done.said()).toEqual([
      'mn01: gate the API server of mn01 is ready',
      ...everywhere('sends no new clients to mn01'),
      'mn01: etcd led by another member than mn01',
      'mn01: kubeadm-upgrade mn01',
      'mn01: gate the API server of mn01 is ready',
      'mn01: gate etcd is whole with mn01',
      ...everywhere('sends clients to mn01 again'),
    ]);
    const ran = done.appliedChanges.find(({ name }) => name === 'kubeadm-upgrade mn01')?.ran[0]?.text;
    expect(ran).toContain('kubeadm upgrade apply v1.29.9 --yes');
  });

  test('the others follow', async () => {
    const done = await upgraded('mn02', { runs: { ...all, mn01: next }, recorded: next });
    const ran = done.appliedChanges.find(({ name }) => name === 'kubeadm-upgrade mn02')?.ran[0]?.text;
    expect(ran).toContain('kubeadm upgrade node --ignore');
  });

  test('what a run that died has left is waited for before anything is judged', async () => {
    const resume = kubeadmUpgrade({ ...clusterInput({ version: next }), step: 'resume' });
    expect((await clusterOf({ runs: all }).run(resume, 'mn02')).said()).toEqual([
      'mn02: command the manifests of the control plane are in place',
      'mn02: gate the API server of mn02 is ready',
    ]);
  });

  test('--check lists it, and asks kubeadm nothing', async () => {
    const done = await upgraded('mn01', { runs: all }, true);
    expect(done.said()).toContain('mn01: kubeadm-upgrade mn01');
    expect(done.appliedChanges.flatMap((deed) => deed.ran)).toEqual([]);
  });
});

const packages = {
  deb: { uri: 'https://p/deb/', suite: '/', key: { url: 'https://p/key' } },
  rpm: { baseurl: 'https://p/rpm/', key: { url: 'https://p/key' } },
};

describe('a kubelet', () => {
  const vars = { ...packages, version: next };

  test('is not upgraded before every API server is', async () => {
    const made = clusterOf({ runs: { mn01: next, mn02: next, mn03: old }, recorded: next });
    await expect(made.run(kubeletUpgrade(vars), 'wn01')).rejects.toThrow(/API server of mn03 is not at 1\.29\.9/);
    expect(made.appliedChanges).toEqual([]);
  });
});

test('a worker with a kubelet of another minor version waits until that has started its own pods anew', async () => {
  const step = kubeletUpgrade({ ...packages, version: '1.30.1' });
  const done = await clusterOf({ ...allAt('1.30.1'), kubelet: old }, { packages: '1.30.1' }).run(step, 'wn01');
  expect(done.said().slice(-3)).toEqual([
    'wn01: command the kubelet of wn01 runs at 1.30.1',
    'wn01: gate the kubelet of wn01 has taken over its pods',
    'mn01: gate Node wn01 is Ready, and so are its own pods',
  ]);
});

test('pods that a drain would end stand in the way only of Nodes that will be drained', async () => {
  const runs = { mn01: next, mn02: next, mn03: next };
  const load = '\t\n@@\ndefault\tdebug\tRunning\t\t\t\n@@\n';
  const look = (kubelet: string, evenAlone = false) =>
    clusterOf({ runs, recorded: next, kubelet }, { load }).run(
      upgradePreflight({ ...clusterInput({ version: next }), containerd: '1.7.2', evenAlone }),
      'wn01',
    );
  await expect(look(old)).rejects.toThrow('default/debug');
  await look(old, true);
  await look(next);
});

test('a backup is made before an upgrade, and none once it has begun', async () => {
  const runs = { mn01: old, mn02: old, mn03: old };
  const made = async (recorded: string): Promise<readonly string[]> => {
    const step = backup({ directory: '/backups', cluster: 'lab', versions: {}, before: next });
    return (await clusterOf({ runs, recorded }).run(step, 'mn01', { check: true })).said();
  };
  expect(await made(old)).toEqual(['mn01: backup lab']);
  expect(await made(next)).toEqual([]);
});

const wished = { kubelet: next, containerd: '1.7.2', runc: '1.1.5' };

test('a node is drained for what restarts, and for nothing else', () => {
  expect(listDrainReasons(wished, wished)).toEqual([]);
  expect(listDrainReasons({ ...wished, kubelet: old, runc: '' }, wished)).toEqual([
    'runc missing → 1.1.5',
    `kubelet ${old} → ${next}`,
  ]);
});

test.each(shells)('what a node runs, %s', async (shell) => {
  const kubectl = `echo 'wn01|True|10.0.0.100|v${old}|{}|False'`;
  const probe = nodeVersionsProbe('wn01');
  const parse = (out: Buffer) => probe.parse(out);
  const { code, stdout } = await runOn(shell, probe.script, { path: [await stubCommands({ kubectl })] });
  expect(code).toBe(0);
  expect(parse(stdout).kubelet).toBe(old);
  const text = `containerd containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+deb12u1\nrunc version 1.1.5+ds1\n`;
  expect(parse(Buffer.from(text))).toEqual({ containerd: '1.6.20', runc: '1.1.5', kubelet: '' });
});

test('a node at its versions is not asked for a control plane', async () => {
  const programs = `containerd containerd x v1.7.2 y\nrunc version 1.1.5\nwn01|True|10.0.0.100|v${next}|{}|False`;
  const made = fakeHosts({ hosts: inventory, answer: (name) => (name === 'wn01' ? programs : undefined) });
  const done = await made.run(nodeDrained({ version: next, containerd: '1.7.2', runc: '1.1.5' }), 'wn01');
  expect(done.said()).toEqual([]);
});
