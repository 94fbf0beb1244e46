import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { addonSteps } from '../../../../cluster/features/addons/index.ts';
import { fakeHosts, planRole } from '../../../../entries/testing.ts';
import { parseRecord } from '../../../../kube/addons/record.ts';
import { isRolledOut } from '../../../../kube/addons/workloads.ts';
import { parseKubeObjects } from '../../../../kube/manifests/kube-object.ts';
import { hostSet } from '../../../../lib/index.ts';
import { baseVars, loadFixture } from '../../../support/inventory.ts';
import { answerBeforeChanges, kubeadmStateOutput, stateOutputs } from '../../../support/kubernetes-hosts.ts';

const configMap = '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }';

async function load(addons: string, files: Readonly<Record<string, string>> = {}, limit?: readonly string[]) {
  const { hosts, folder } = await loadFixture({ files: { ...files, 'all.yaml': `${baseVars}addons: ${addons}\n` } });
  const { install } = addonSteps(hostSet(hosts), folder, limit && ((name) => limit.includes(name)));
  const [step] = install;
  if (step === undefined) throw new Error('there is no step');
  return { hosts, install, step };
}

test('removals come first, in reverse order, and each step has the tags of its add-on', async () => {
  const { install, hosts } = await load(
    '{ c: { manifest: c }, a: { state: absent }, b: { state: absent, after: [a] } }',
  );
  expect(install.map(({ tags }) => tags)).toEqual(['b', 'a', 'c'].map((name) => [`addon-${name}`, 'addons', name]));
  expect(hosts.filter((host) => install[0]?.isFor(host)).map(({ name }) => name)).toEqual(['mn01', 'mn02', 'mn03']);
});

const cloud = 'kubeadm: { kubeletExtraArgs: { cloud-provider: external } }';
const cilium = (enabled: boolean) =>
  `network: { plugin: cilium, cilium: { values: { gatewayAPI: { enabled: ${enabled} } } }, kubeProxy: false }`;

test.each([
  ['{ a: { manifest: a }, b: { manifest: b, stage: beforeNetworkReady } }', '', [[], ['b'], ['a']]],
  ['{ a: { manifest: a }, b: { manifest: b, stage: beforeNetwork, after: [a] } }', '', [['a', 'b'], [], []]],
  ['{ hcloud: { chart: hcloud-cloud-controller-manager }, b: { manifest: b } }', cloud, [['hcloud'], [], ['b']]],
  ['{ hcloud: { chart: hcloud-cloud-controller-manager } }', '', [[], [], ['hcloud']]],
  ['{ ccm: { manifest: a, stage: afterNetworkReady } }', cloud, [[], [], ['ccm']]],
  ['{ gateway-api: true }', cilium(true), [['gateway-api'], [], []]],
  ['{ gateway-api: true }', cilium(false), [[], [], ['gateway-api']]],
])('the stages of %s with %s', async (addons, vars, expected) => {
  const { hosts, folder } = await loadFixture({ files: { 'all.yaml': `${baseVars}addons: ${addons}\n${vars}\n` } });
  const { stages, install } = addonSteps(hostSet(hosts), folder);
  expect(Object.values(stages).map((steps) => steps.map(({ tags }) => tags.at(-1)))).toEqual(expected);
  expect(install).toHaveLength(expected.flat().length);
});

test.each([
  ['a missing file', '{ a: { manifest: none.yaml } }', /cannot read .*none\.yaml/],
  ['invalid YAML', '{ a: { manifest: bad.yaml } }', /bad\.yaml: .*not valid YAML/],
  ['an empty manifest', '{ a: { manifest: empty.yaml } }', /no objects/],
  ['an object twice', `{ a: { objects: [${configMap}, ${configMap}] } }`, /twice/],
  ['a folder without a kustomization', '{ a: { kustomization: group_vars } }', /kustomization\.yaml/],
  ['an invalid Secret, without quoting it', '{ a: { manifest: secret.yaml } }', /not a Kubernetes object/],
])('%s is refused before the first connection', async (_, addons, message) => {
  const secret = '{ apiVersion: v1, kind: Secret, stringData: { a: hunter2 } }';
  const { step, hosts } = await load(addons, {
    '/bad.yaml': 'a: [',
    '/empty.yaml': '# none\n',
    '/secret.yaml': secret,
  });
  const error: unknown = await planRole(step, { hosts, on: 'mn01' }).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'BadInput', message: expect.stringMatching(message) });
  expect(JSON.stringify(error)).not.toContain('hunter2');
});

test('the offline run declares the downloads and workloads for a bundle', async () => {
  const { step, hosts } = await load('{ local-path: true }');
  const needs = (await planRole(step, { hosts, on: 'mn01' })).resources.flatMap((resource) => resource.needs ?? []);
  const sha256 = needs.flatMap(({ files = [] }) => files)[0]?.sha256;
  expect(needs.flatMap(({ workloads = [] }) => workloads)).toEqual([{ manifest: { sha256 } }]);
});

/** A cluster without add-ons, whose API server responds on the `healthy` hosts. */
async function runOn(
  on: string,
  healthy: readonly string[],
  options: { check?: boolean; failedHosts?: string[] },
  limit?: readonly string[],
) {
  const { step, hosts } = await load(`{ a: { objects: [${configMap}] } }`, {}, limit);
  const outputs = { 'api-state': (host: string) => (healthy.includes(host) ? 'api ready\nconfigured\n' : '') };
  const answer = answerBeforeChanges({ ...outputs, 'addon-records': '' });
  const { appliedChanges } = await fakeHosts({ hosts, answer }).run(step, on, options);
  return appliedChanges.map(({ name }) => name);
}

test.each([
  ['mn01', [], [], true],
  ['mn02', [], [], false],
  ['mn01', ['mn02', 'mn03'], [], false],
  ['mn02', ['mn02', 'mn03'], [], true],
  ['mn03', ['mn02', 'mn03'], [], false],
  ['mn02', ['mn01', 'mn02'], ['mn01'], true],
])(
  '%s, with the healthy nodes %j and the failed hosts %j, plans the add-on: %s',
  async (on, healthy, failedHosts, acts) => {
    expect(await runOn(on, healthy, { check: true, failedHosts })).toEqual(acts ? ['addon a', 'manifest a'] : []);
  },
);

test.each([
  ['mn02', ['mn01', 'mn02', 'mn03'], true],
  ['mn03', ['mn01', 'mn02', 'mn03'], false],
  ['mn03', ['mn01', 'mn03'], true],
])('%s, with the healthy nodes %j and --limit mn02,mn03, plans the add-on: %s', async (on, healthy, acts) => {
  expect(await runOn(on, healthy, { check: true }, ['mn02', 'mn03'])).toEqual(acts ? ['addon a', 'manifest a'] : []);
});

test('a --limit without a healthy control-plane node is refused', async () => {
  await expect(runOn('mn02', ['mn01'], {}, ['mn02'])).rejects.toMatchObject({
    code: 'Refused',
    message: expect.stringContaining('--limit'),
  });
});

test('a real run without a cluster is refused', async () => {
  await expect(runOn('mn01', [], {})).rejects.toMatchObject({ code: 'Refused' });
});

test('a stored record is read, and a damaged or newer one is refused', () => {
  const stored = readFileSync('test/fixtures/formats/0.5.0/addon-record.json', 'utf8');
  expect(parseRecord('metallb', stored)).toMatchObject({ release: 'metallb', preset: { version: '0.16.1' } });
  expect(() => parseRecord('a', stored.slice(0, 40))).toThrow(/damaged/);
  expect(() => parseRecord('a', '{"schema":2,"konverge":"9.0.0"}')).toThrow(/9\.0\.0/);
});

const ready = { observedGeneration: 2, replicas: 2, updatedReplicas: 2, availableReplicas: 2 };

test.each([
  ['Deployment', {}, ready, true],
  ['Deployment', {}, { ...ready, observedGeneration: 1 }, false],
  ['Deployment', {}, { ...ready, replicas: 3 }, false],
  ['Deployment', {}, { ...ready, availableReplicas: 1 }, false],
  ['Deployment', { replicas: 0 }, { observedGeneration: 2 }, true],
  ['StatefulSet', {}, { ...ready, updatedReplicas: 1 }, false],
  ['StatefulSet', { updateStrategy: { rollingUpdate: { partition: 1 } } }, { ...ready, updatedReplicas: 1 }, true],
  ['StatefulSet', { updateStrategy: { type: 'OnDelete' } }, { ...ready, updatedReplicas: 0 }, true],
  ['DaemonSet', {}, { observedGeneration: 2, desiredNumberScheduled: 0 }, true],
  ['DaemonSet', {}, { observedGeneration: 2, desiredNumberScheduled: 1, numberAvailable: 1 }, false],
])('a %s with %j and %j is rolled out: %s', (kind, spec, status, expected) => {
  const live = {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name: 'a', generation: 2 },
    spec: { replicas: 2, ...spec },
    status,
  };
  expect(parseKubeObjects([live]).map(isRolledOut)).toEqual([expected]);
});

test.each([
  ['', '{"listed":true,"objects":[]}', ['add-on a is installed, but the vars do not list it']],
  ['addons: { a: { state: absent } }', '{"listed":true,"objects":[]}', []],
  ['', '{"objects":[]}', []],
  ['', '{}', ['the record of add-on a is damaged']],
])('with the vars %j, the record %s gives the notes %j once', async (vars, record, expected) => {
  const { hosts, folder } = await loadFixture({ files: { 'all.yaml': baseVars + vars } });
  const answer = answerBeforeChanges({
    ...stateOutputs(kubeadmStateOutput.controlPlane),
    'addon-records': `a ${record}\n`,
  });
  const fake = fakeHosts({ hosts, answer });
  for (const step of addonSteps(hostSet(hosts), folder).verify)
    for (const name of ['mn01', 'mn02']) await fake.run(step, name);
  expect(fake.notes).toEqual(expected.map((text) => expect.stringContaining(text)));
});
