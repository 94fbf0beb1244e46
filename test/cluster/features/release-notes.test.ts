import { expect, onTestFinished, test, vi } from 'vitest';
import { listReleaseNotes } from '../../../cluster/features/release-notes.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { fakeHosts } from '../../../entries/testing.ts';
import { knownMinors, nextMinor } from '../../../kube/releases/index.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { site } from '../../../playbooks/site.ts';
import { upgrade } from '../../../playbooks/upgrade.ts';
import { statusWith } from '../../commands/status/snapshot.ts';
import { loadFixture } from '../../support/inventory.ts';

const notesOn = (day: string, vars: object): readonly string[] =>
  listReleaseNotes(clusterVars.parse(vars), new Date(day)).map(({ message, fix }) => `${message}; ${fix}`);

test.each(knownMinors())('the defaults of %s have no note until its support ends', (minor, { set, endOfLife }) => {
  const vars = { versions: { kubernetes: set.kubernetes } };
  expect(notesOn(`${endOfLife}T23:59:59Z`, vars)).toEqual([]);
  expect(notesOn('2040-01-01', vars)).toEqual([
    expect.stringContaining(`${minor} reached its end of life on ${endOfLife}`),
  ]);
});

const ipvs = { kubeadm: { kubeProxy: { mode: 'ipvs' } } };
const kubespray = { kubeadm: { etcdImage: { imageRepository: 'quay.io/coreos', imageTag: 'v3.5.29' } } };

test.each<[versions: object, more: object, note: string | undefined]>([
  [{ kubernetes: '1.34.3' }, {}, 'versions.kubernetes is 1.34.3, but 1.34.'],
  [{ runc: '1.2.6' }, {}, 'versions.runc pins 1.2.6, which is older than the default'],
  [{ cniPlugins: '1.4.0' }, {}, 'versions.cniPlugins pins 1.4.0'],
  [{ calico: '3.30.7' }, {}, 'versions.calico pins 3.30.7'],
  [{ helm: '3.17.3' }, {}, 'versions.helm pins 3.17.3'],
  [{ containerd: '2.2.3' }, {}, 'versions.containerd pins 2.2.3, but 2.2.'],
  [{ etcd: '3.5.22' }, { cluster: { etcd: 'external' } }, 'versions.etcd pins 3.5.22'],
  [{}, kubespray, 'pins etcd 3.5.29, which is older than the default, 3.6; remove kubeadm.etcdImage with both'],
  [{ kubernetes: '1.35.99' }, ipvs, 'ipvs mode is deprecated'],
  [{ kubernetes: `${nextMinor}.0`, runc: '1.3.6' }, {}, 'versions.runc pins 1.3.6, which is older than the default'],
  [{}, ipvs, undefined],
  [{ kubernetes: '1.35.99' }, { ...ipvs, network: { kubeProxy: false } }, undefined],
  [{ containerd: '2.9.0', etcd: '3.5.22', buildkit: '0.12.5' }, {}, undefined],
  [{ calico: '3.30.7' }, { network: { plugin: 'flannel' } }, undefined],
])('versions %j with %j: %s', (versions, more, note) => {
  const notes = notesOn('2026-01-01', { ...more, versions: { kubernetes: '1.34.99', ...versions } });
  expect(notes).toEqual([note ?? []].flat().map((text) => expect.stringContaining(text)));
});

test.each([site, upgrade])('$name prints each note once', async (playbook) => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2025-03-01') });
  onTestFinished(() => void vi.useRealTimers());
  const loaded = await loadFixture();
  const steps = playbook.build(createCluster(loaded, ['etcd'])).flatMap((play) => play.steps);
  const hosts = fakeHosts({ hosts: loaded.hosts, answer: () => '' });
  for (const step of steps.filter(({ role }) => role === 'release-notes'))
    for (const { name } of loaded.hosts) await hosts.run(step, name);
  expect(hosts.notes.filter((text) => /end of life|versions\.runc pins/.test(text))).toHaveLength(2);
  expect(hosts.notes.filter((text) => text.includes('lacks the security fixes'))).toEqual([
    expect.stringMatching(/containerd 1\.6\.33 .*set versions\.containerd to 1\.7\.36/),
    expect.stringMatching(/runc 1\.1\.12 .*set versions\.runc to 1\.4\.5/),
  ]);
  // The step knows only the vars, and also runs before the first installation.
  expect(hosts.notes.filter((text) => text.includes('or `npx konverge site` if there is no cluster yet'))).toHaveLength(
    2,
  );
});

test('status lists them as notes, which keep its exit code', async () => {
  const { findings, exitCode } = await statusWith({ withReleaseNotes: true });
  expect(exitCode).toBe(0);
  expect(findings.filter(({ message }) => message.includes('end of life'))).toMatchObject([
    { severity: 'note', area: 'version', mend: expect.stringContaining('npx konverge releases') },
  ]);
});
