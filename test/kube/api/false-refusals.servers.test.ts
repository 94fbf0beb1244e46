import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { checkAdmission } from '../../../kube/api/admission.ts';
import { currentRun, resetProcessRun } from '../../../lib/core/run.ts';
import type { Probe } from '../../../lib/index.ts';
import { networkReady } from '../../../roles/network-ready/index.ts';
import { checkRemovedApis, deprecatedApisProbe } from '../../../roles/upgrade-preflight/cluster-checks.ts';
import { addonHost } from '../../support/addon-host.ts';
import { addressOf, withKubectl } from '../../support/node-api.ts';
import { runOn } from '../../support/resource-harness.ts';
import { startWorkloadCluster, workload } from '../../support/workload-cluster.ts';

// A real API server and controller manager of 1.31, which serves an API that 1.32 removes. The kubelets are stubs.

vi.setConfig({ testTimeout: 240_000, hookTimeout: 300_000 });

let cluster: Awaited<ReturnType<typeof startWorkloadCluster>>;
beforeAll(async () => {
  cluster = await startWorkloadCluster(['cp1', 'other'], { version: '1.31.4' });
});
afterAll(() => cluster.stop());

const soon = { timeout: 90_000, interval: 300 };
const read = async <State>(probe: Probe<State>) =>
  probe.parse((await runOn('dash', probe.script, await withKubectl(cluster.server))).stdout);
const create = (namespace: string, object: { kind: string }) =>
  cluster.server.call('POST', `/apis/apps/v1/namespaces/${namespace}/${object.kind.toLowerCase()}s`, object);

/** Creates a namespace whose pods must satisfy the expression, and waits until that is enforced. */
async function createPolicy(name: string, expression: string) {
  const api = '/apis/admissionregistration.k8s.io/v1';
  const metadata = { name };
  const matchConstraints = {
    resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
  };
  const post = (path: string, spec?: object) => cluster.server.call('POST', path, { metadata, spec });
  await post('/api/v1/namespaces');
  await post(`${api}/validatingadmissionpolicies`, { matchConstraints, validations: [{ expression }] });
  await post(`${api}/validatingadmissionpolicybindings`, { policyName: name, validationActions: ['Deny'] });
  const tryPod = () => post(`/api/v1/namespaces/${name}/pods?dryRun=All`, { containers: [{ name, image: 'a' }] });
  await expect.poll(() => tryPod().then(String, String), soon).toContain('ValidatingAdmissionPolicy');
}

const hasLabel = (label: string) => `'${label}' in object.metadata.labels`;

test.each([
  ['env', 'ReplicaSet', "object.spec.containers[0].env[0].value == 'prod'", []],
  [
    'identity',
    'StatefulSet',
    `${hasLabel('statefulset.kubernetes.io/pod-name')} && object.spec.hostname == 'identity-0'`,
    [],
  ],
  ['revision', 'DaemonSet', hasLabel('controller-revision-hash'), []],
  [
    'owner',
    'Deployment',
    "object.metadata.ownerReferences[0].name != 'owner'",
    [expect.stringContaining('cannot tell')],
  ],
])('a policy on the %s of pods does not refuse a %s that runs under it', async (name, kind, expression, expected) => {
  await createPolicy(name, expression);
  const object = workload(kind, name, 'a');
  Object.assign(object.spec.template.spec.containers[0] ?? {}, { env: [{ name: 'STAGE', value: 'prod' }] });
  await create(name, object);
  await expect.poll(() => cluster.describePods(name), soon).toContain('cp1 a Running');
  const notes: string[] = [];
  const check = { api: addressOf(cluster.server), workloads: [{ kind, namespace: name, name }] };
  expect(await checkAdmission({ read, note: (text) => notes.push(text) }, check)).toEqual([]);
  expect(notes).toEqual(expected);
});

test('one request for a removed API refuses the upgrade, until the override in its fix is passed', async () => {
  await cluster.server.call('GET', '/apis/flowcontrol.apiserver.k8s.io/v1beta3/flowschemas');
  const requested = await read(deprecatedApisProbe(addressOf(cluster.server)));
  const check = (ignored: string[]) =>
    checkRemovedApis(requested, { api: '1.31.4', configuration: '' }, '1.32.3', ignored);
  const [problem] = check(['batch/v1beta1']);
  expect(problem?.message).toContain('v1beta3 flowschemas');
  expect(problem?.fix).toContain('until that API server restarts');
  expect(check(JSON.parse(/-e 'ignoreRemovedApis=(.*)'/.exec(problem?.fix ?? '')?.[1] ?? ''))).toEqual([]);
});

test('the network and add-ons wait for a Node that is not Ready only if the run selects it', async () => {
  const host = await addonHost(cluster.server);
  const project = (image: string) => ({
    addons: { logs: { timeout: 60, objects: [workload('DaemonSet', 'logs', image)] } },
  });
  const wait = (inventory = {}) =>
    host.run({ addons: {}, ...inventory }, [
      networkReady({ workloads: ['daemonset/cni'], timeout: 1, apiPort: cluster.server.port }),
    ]);
  await create('kube-system', workload('DaemonSet', 'cni', 'a'));
  await host.run(project('old'), 'site');
  await cluster.setNode('other', false, 'False');
  onTestFinished(resetProcessRun);

  await expect(wait({ worker: 'other' })).rejects.toMatchObject({
    code: 'TimedOut',
    details: { said: expect.stringContaining('other') },
  });
  currentRun().limit = new Set(['cp1']);
  expect((await wait({ worker: 'other' })).changes).toEqual([]);

  resetProcessRun();
  expect((await wait()).changes).toEqual([]);
  await host.run(project('new'), 'site');
  expect(await cluster.describePods('logs')).toContain('cp1 new Running');
});
