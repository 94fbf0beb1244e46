import { expect, test } from 'vitest';
import { knownMinor, knownMinors, nextMinor } from '../../../kube/releases/index.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { site } from '../../../playbooks/site.ts';
import { upgrade } from '../../../playbooks/upgrade.ts';
import { baseVars, loadFixture, loadProblems } from '../../support/inventory.ts';

const withoutVersions =
  baseVars.slice(0, baseVars.indexOf('versions:\n')) +
  baseVars.slice(baseVars.indexOf('chrony:')).replace('typhaReplicas: 3', 'mode: Always');
const pin = 'kubeadm.etcdImage.imageTag';
const repository = 'kubeadm.etcdImage.imageRepository';
const external = 'cluster.etcd=external';

async function fixture(kubernetes: string, vars: readonly string[]) {
  const controlPlane = ['mn01', 'mn02', 'mn03'];
  return {
    files: { 'all.yaml': `${withoutVersions}versions: { kubernetes: '${kubernetes}' }\n` },
    groups: { controlPlane, workers: ['wn01', 'wn02'], ...(vars.includes(external) && { etcd: controlPlane }) },
    overrides: await parseOverrides(vars),
  };
}

test.each([
  ['1.36.4', `${pin}=3.5.32-0`, 'etcd 3.5.32 would not start'],
  ['1.33.13', `${pin}=3.7.0-0`, 'etcd 3.7.0 would not start'],
  ['1.99.0', 'mirror=upstream', 'is not in the catalogue (1.29 to'],
])('Kubernetes %s with %s is refused', async (kubernetes, setting, message) => {
  expect(await loadProblems(await fixture(kubernetes, [setting]))).toEqual([
    expect.stringContaining(message),
    expect.stringMatching(/^fix: /),
  ]);
});

test.each<[string, string[], string[]]>([
  ['1.34.1', [], ['no etcdutl']],
  ['1.35.8', [`${pin}=3.6.4-0`], ['no etcdutl']],
  ['1.35.8', ['versions.containerd=2.2.1'], ['cannot mount']],
  ['1.34.1', [external], []],
  ['1.34.0', [`${pin}=3.6.5-0`], []],
  ['1.34.1', [`${pin}=v3.6.4`, `${repository}=quay.io/coreos`], []],
  ['1.37.2', ['versions.calico=3.33.0', 'calico.variant=plain'], []],
])('Kubernetes %s with %j has the defects %j, which site and upgrade check', async (kubernetes, vars, defects) => {
  const loaded = await loadFixture(await fixture(kubernetes, vars));
  expect(loaded.notes).toEqual(defects.map((text) => expect.stringContaining(text)));
  for (const playbook of [site, upgrade]) {
    expect(listSteps(playbook, loaded, 'release-preflight')).toHaveLength(defects.length * 3);
  }
});

test.each([
  ['1.36.4', [`${repository}=quay.io/coreos`, `${pin}=v3.5.29`], /would not start.*with both of its keys/s],
  ['1.34.11', [`${repository}=quay.io/coreos`], /does not have the tag that kubeadm selects.*both of its keys/s],
  ['1.34.11', [`${repository}=gcr.io/etcd-development`, `${pin}=3.6.5-0`], /does not have the tag 3\.6\.5-0/],
  ['1.23.17', [], /Kubernetes 1\.23 is too old: konverge supports 1\.29 and later\nfix: choose [^,]*$/],
])('Kubernetes %s with %j is refused with a fix that works', async (kubernetes, vars, message) => {
  expect((await loadProblems(await fixture(kubernetes, vars))).join('\n')).toMatch(message);
});

test.each([
  ['1.34.11', `${repository}=mirror.test/coreos`, 'lacks the tags that kubeadm selects'],
  ['1.34.11', 'versions.containerd=2.2.3', 'keep it on a running cluster'],
  ['1.29.15', 'versions.calico=3.31.7', 'keep it on a running cluster'],
  ['1.36.7', 'versions.calico=3.31.7', 'use 3.32.4, or remove it'],
  ['1.37.3', 'versions.calico=3.31.7', 'use 3.33.1, or remove it'],
  ['1.38.0', 'versions.calico=3.32.4', 'use a Calico release that supports 1.38'],
])('Kubernetes %s with %s gets a note', async (kubernetes, setting, text) => {
  expect((await loadFixture(await fixture(kubernetes, [setting]))).notes).toEqual([expect.stringContaining(text)]);
});

test('the versions that an unknown Kubernetes requires are not reported as unused', async () => {
  const { kubernetes: _, ...set } = knownMinor('1.36.4')?.set ?? {};
  const pins = Object.entries(set).map(([name, version]) => `versions.${name}=${version}`);
  const { notes } = await loadFixture(await fixture('1.99.0', pins));
  expect(notes.join()).toContain('is not in the catalogue');
  expect(notes.join()).not.toContain('no effect');
});

test('the next minor version needs one var, and gets the newest defaults with a note', async () => {
  const [minor, entry] = knownMinors().at(-1) ?? [];
  const { hosts, notes } = await loadFixture(await fixture(`${nextMinor}.0`, []));
  expect(hosts[0]?.vars.versions).toEqual({ ...entry?.set, kubernetes: `${nextMinor}.0` });
  expect(notes.join()).toContain(`gets the defaults of ${minor}`);
});

test('the next minor version notes versions that are too old for it', async () => {
  const pins = [external, 'versions.containerd=1.7.34', 'versions.crictl=1.29.0', 'versions.etcd=3.5.22'];
  const { notes } = await loadFixture(await fixture(`${nextMinor}.0`, pins));
  for (const text of ['1.7.34 is too old', '1.29.0 is outdated', '3.5.22 is too old'])
    expect(notes.join()).toContain(text);
});

function listSteps(
  playbook: Omit<typeof site, 'extend'>,
  loaded: Awaited<ReturnType<typeof loadFixture>>,
  role: string,
): unknown[] {
  return playbook
    .build(createCluster(loaded, ['etcd']))
    .flatMap(({ hosts, steps }) =>
      steps
        .filter((step) => step.role === role)
        .flatMap((step) =>
          hosts.filter((host) => step.isFor(host)).map((host) => step.prepare(host, loaded.hosts).vars),
        ),
    );
}

test.each([
  ['3.5.33', undefined],
  ['3.6.14', '3.5.33'],
  ['3.7.0', '3.6.14'],
])('external etcd %s passes through %s, whose checksums are known', async (target, version) => {
  const loaded = await loadFixture(await fixture('1.35.8', [external, `versions.etcd=${target}`]));
  const source = { amd64: { urls: [expect.stringContaining(`v${version}/`)] }, arm64: {} };
  expect(listSteps(upgrade, loaded, 'etcd-intermediate')).toMatchObject(
    version === undefined ? [] : Array.from({ length: 3 }, () => ({ target, version, source })),
  );
});

test.each([
  ['1.31.14', 'upstream', 'docker.io/calico'],
  ['1.36.4', 'upstream', 'quay.io/calico'],
  ['1.36.4', 'http://10.0.0.9:8480', 'docker.io/calico'],
])("Kubernetes %s with mirror %s takes Calico's images from %s", async (kubernetes, mirror, imageRegistry) => {
  const loaded = await loadFixture(await fixture(kubernetes, [`mirror=${mirror}`]));
  expect(listSteps(site, loaded, 'calico')[0]).toMatchObject({ imageRegistry });
  expect(listSteps(upgrade, loaded, 'calico-images')).toMatchObject(
    Array.from({ length: 8 }, () => ({ imageRegistry })),
  );
});

test.each([
  ['rules', 5],
  ['off', 3],
])('with firewall %s, %i hosts check Calico before site applies the vars', async (firewall, count) => {
  const loaded = await loadFixture(await fixture('1.36.4', [`firewall=${firewall}`]));
  expect(listSteps(site, loaded, 'calico-preflight')).toHaveLength(count);
  const roles = site.build(createCluster(loaded, ['etcd'])).flatMap(({ steps }) => steps.map(({ role }) => role));
  // The check needs admin.conf, which kubeadm-files restores.
  expect(roles.slice(0, roles.indexOf('calico-preflight')).filter((role) => !role.endsWith('preflight'))).toEqual([
    'check-downloads',
    'kubeadm-files',
  ]);
});

test('role calico is told whether the operator set typhaReplicas', async () => {
  const load = async (...vars: string[]) =>
    listSteps(site, await loadFixture(await fixture('1.36.4', vars)), 'calico')[0];
  expect(await load('calico.typhaReplicas=3')).toMatchObject({ typhaReplicas: 3, noteCappedReplicas: true });
  expect(await load()).not.toHaveProperty('noteCappedReplicas');
});
