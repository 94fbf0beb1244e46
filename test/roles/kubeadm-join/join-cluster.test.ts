import { expect, test } from 'vitest';
import { fakeHosts, type RunOptions, type RunResult } from '../../../entries/testing.ts';
import { waitForEndpointOpen } from '../../../kube/endpoint/readiness.ts';
import { sh } from '../../../lib/index.ts';
import { kubeadmJoin } from '../../../roles/kubeadm-join/index.ts';
import { clusterInput, clusterSettings } from '../../support/cluster-settings.ts';
import {
  answerBeforeChanges,
  inventory,
  kubeadmStateOutput,
  membershipOutput,
  runsProbe,
  stateOutputs,
} from '../../support/kubernetes-hosts.ts';
import { type ProbeOutputs } from '../../support/named-probes.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { plainManifest } from '../../support/static-pod-manifests.ts';
import { createFileTree, rebaseScript, recordCalls, stubCommands } from '../../support/stub-commands.ts';

const endpointOpen = waitForEndpointOpen(clusterSettings());
const token = 'canary.secretsecret0000';

interface Scenario extends RunOptions {
  readonly hosts: Readonly<Record<string, string>>;
  readonly cluster?: string;
  readonly version?: string;
  readonly isEndpointSilent?: boolean;
  /** The HTTP status of an anonymous request for cluster-info. */
  readonly anonymous?: string;
}

/** Hosts without a state are unreachable. Every check fails, except that of an open endpoint. */
const answer = (
  states: Scenario['hosts'],
  membership: ProbeOutputs[string],
  isEndpointSilent = false,
  anonymous = '200',
) => {
  const down = inventory.map(({ name }) => name).filter((name) => states[name] === undefined);
  const outputs = answerBeforeChanges(
    {
      ...stateOutputs((name) => states[name]),
      membership,
      'encryption-state': '',
      'stored-config': '',
      'stored-resolver': '',
      'static-pods': '',
      'anonymous-discovery': anonymous,
    },
    down,
  );
  return (name: string, script: string): string | undefined =>
    runsProbe(script, endpointOpen.probe) && !isEndpointSilent ? 'yes' : outputs(name, script);
};

async function run(
  on: string,
  {
    hosts,
    cluster = membershipOutput({}),
    version = '1.29.6',
    isEndpointSilent = false,
    anonymous,
    ...options
  }: Scenario,
): Promise<RunResult> {
  const fake = fakeHosts({
    hosts: inventory,
    answer: answer(hosts, cluster, isEndpointSilent, anonymous),
    reply: (_name, script) => (script.includes('token create') ? `${token}\n` : ''),
  });
  return fake.run(kubeadmJoin(clusterInput({ version })), on, options);
}

/** Returns everything that an operator, a log or `ps` could see. */
const visible = ({ appliedChanges, notes }: RunResult): string =>
  JSON.stringify([
    notes,
    appliedChanges.map((change) => [change.name, change.changes, change.ran.map((item) => item.text)]),
  ]);

const others = { mn01: kubeadmStateOutput.controlPlane, mn03: kubeadmStateOutput.controlPlane };
const members = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'mn03', address: '10.0.0.33' },
];
const dead = { name: 'mn02', address: '10.0.0.22', healthy: false };
const joinSteps = [
  'mn01: output bootstrap token for mn02',
  'mn01: kubeadm-certs certificates for mn02',
  'mn02: kubeadm-join mn02',
  'mn01: command revoke the join credentials of mn02',
];
const waits = [
  'mn02: gate the API server of mn02 is ready',
  'mn02: gate Node mn02 is registered as 10.0.0.22',
  'mn01: gate etcd is healthy with member mn02',
  ...['mn02', 'mn01', 'mn03'].map((name) => `${name}: command enable haproxy backend mn02`),
];

test('a clean control-plane node joins through another one', async () => {
  const result = await run('mn02', {
    hosts: { ...others, mn02: kubeadmStateOutput.bare },
    cluster: membershipOutput({ members }),
  });
  expect(result.said()).toEqual([...joinSteps, ...waits]);
});

test('says that the host has not joined only with --check, where that stays true', async () => {
  const scenario = { hosts: { ...others, mn02: kubeadmStateOutput.bare }, cluster: membershipOutput({ members }) };
  const note = 'the host has not joined the cluster yet';
  expect((await run('mn02', scenario)).notes).not.toContain(note);
  expect((await run('mn02', { ...scenario, check: true })).notes).toContain(note);
});

test.each([
  ['a joined node', kubeadmStateOutput.controlPlane, false],
  ['a clean node', kubeadmStateOutput.bare, true],
])('etcd is asked for the health of its members only if one may be replaced: %s', async (_, state, isAsked) => {
  const outputs = answer({ ...others, mn02: state }, membershipOutput({ members }));
  const scripts: string[] = [];
  const fake = fakeHosts({
    hosts: inventory,
    answer(name, script) {
      if (script.includes('# probe membership')) scripts.push(script);
      return outputs(name, script);
    },
  });
  await fake.run(kubeadmJoin(clusterInput({ version: '1.29.6' })), 'mn02', { check: true });
  expect(scripts.map((script) => script.includes('endpoint health'))).toEqual([isAsked]);
});

test.each(['mn01', 'mn03'])('another node is used if etcd on %s cannot be queried', async (broken) => {
  const fake = fakeHosts({
    hosts: inventory,
    answer: answer({ ...others, mn02: kubeadmStateOutput.bare }, (name) =>
      name === broken ? '' : membershipOutput({ members }),
    ),
    reply: (_name, script) => (script.includes('token create') ? `${token}\n` : ''),
  });
  const result = await fake.run(kubeadmJoin(clusterInput()), 'mn02');
  const fallback = broken === 'mn01' ? 'mn03' : 'mn01';
  expect(result.said()).toEqual([...joinSteps, ...waits].map((line) => line.replace(/^mn01(?!.*haproxy)/, fallback)));
});

test.each(['mn02', 'wn01'])('%s gets its static pods after the join', async (name) => {
  const fake = fakeHosts({
    hosts: inventory,
    answer: answer({ ...others, [name]: '' }, membershipOutput({ members })),
    reply: () => `${token}\n`,
  });
  const result = await fake.run(kubeadmJoin(clusterInput({ staticPods: { 'agent.yaml': plainManifest() } })), name);
  expect(result.said()).toContain(`${name}: kubeadm-join ${name}`);
  expect(result.said().at(-1)).toBe(`${name}: static-pod agent.yaml`);
});

test('a node waits for the endpoint before it gets a token', async () => {
  const result = await run('wn01', { hosts: { ...others, wn01: '' }, isEndpointSilent: true });
  expect(result.said()[0]).toBe(`wn01: gate ${endpointOpen.id}`);
});

test('a clean worker joins without uploaded certificates', async () => {
  const result = await run('wn01', { hosts: { ...others, wn01: kubeadmStateOutput.bare } });
  expect(result.said()).toEqual([
    'mn01: output bootstrap token for wn01',
    'wn01: kubeadm-join wn01',
    'mn01: command revoke the join credentials of wn01',
    'wn01: gate Node wn01 is registered as 10.0.0.100',
  ]);
});

test('the token and the certificate key appear only on stdin', async () => {
  const result = await run('mn02', {
    hosts: { ...others, mn02: kubeadmStateOutput.bare },
    cluster: membershipOutput({ members }),
  });
  const [, upload, join] = result.appliedChanges.map((change) => change.ran.map((item) => item.stdin).join(''));
  expect(join).toContain(`token: ${token}`);
  const [key] = /certificateKey: ([0-9a-f]{64})/.exec(join ?? '')?.slice(1) ?? [];
  expect(key).toBeDefined();
  expect(upload).toContain(`certificateKey: ${key}`);
  expect(visible(result)).not.toContain(token);
  expect(visible(result)).not.toContain('secretsecret0000');
  expect(visible(result)).not.toContain(key);
  expect(join).toMatch(/caCertHashes:\n +- sha256:[0-9a-f]{64}\n/);
  expect(visible(result)).toContain('bootstrap-token-canary');
});

test.each([
  ['200', false],
  ['000', false],
  ['401', true],
  ['403', true],
])('with HTTP %s for an anonymous client, the join uses a discovery file: %s', async (anonymous, hasFile) => {
  const result = await run('wn01', { hosts: { ...others, wn01: kubeadmStateOutput.bare }, anonymous });
  const stdin = result.appliedChanges.flatMap((change) => change.ran.map((item) => item.stdin)).join('');
  expect(stdin.includes('kubeConfigPath: discovery.conf')).toBe(hasFile);
  expect(stdin.includes('caCertHashes')).toBe(!hasFile);
  expect(visible(result)).not.toContain('secretsecret0000');
});

test("the first node's resolvConf leaves the cluster's configuration before a join", async () => {
  const usual = answer({ ...others, wn01: kubeadmStateOutput.bare }, membershipOutput({}));
  const fake = fakeHosts({
    hosts: inventory,
    answer: (name, script) => (script.includes('# probe stored-resolver') ? 'stored\n' : usual(name, script)),
    reply: () => `${token}\n`,
  });
  const result = await fake.run(kubeadmJoin(clusterInput()), 'wn01');
  expect(result.said()[0]).toBe('mn01: ConfigMap kubelet-config');
});

test('a failed join revokes the token and reports the join error', async () => {
  const failing = fakeHosts({
    hosts: inventory,
    answer: answer({ ...others, wn01: '' }, membershipOutput({}), true),
    reply(_name, script) {
      if (script.includes('token create')) return token;
      if (script.includes('kubeadm join')) throw new Error('kubeadm join failed');
      if (script.includes('delete secret')) throw new Error('the API went away');
      return '';
    },
  });
  await expect(failing.run(kubeadmJoin(clusterInput()), 'wn01')).rejects.toThrow('kubeadm join failed');
  expect(failing.said().at(-1)).toBe('mn01: command revoke the join credentials of wn01');
  expect(failing.notes.join()).toMatch(/could not be revoked.*the API went away/);
});

test.each([
  ['a worker', 'wn01', { wn01: kubeadmStateOutput.worker }, membershipOutput({})],
  [
    'a control plane',
    'mn02',
    { ...others, mn02: kubeadmStateOutput.controlPlane },
    membershipOutput({
      node: 'mn02|True|10.0.0.22|v1.29.6|{"node-role.kubernetes.io/control-plane":""}|',
      members: [...members, { name: 'mn02', address: '10.0.0.22' }],
    }),
  ],
])('%s that has joined is left alone', async (_, name, hosts, cluster) => {
  expect((await run(name, { hosts, cluster })).said()).toEqual([]);
});

test('a rebuilt host has its old member and Node removed before it joins', async () => {
  const cluster = membershipOutput({ node: 'mn02|Unknown|10.0.0.22|v1.29.6|{}|', members: [...members, dead] });
  const result = await run('mn02', { hosts: { ...others, mn02: kubeadmStateOutput.bare }, cluster });
  expect(result.said()).toEqual([
    'mn01: command remove etcd member mn02 (a3)',
    'mn01: command delete Node mn02 and its pods',
    ...joinSteps,
    ...waits,
  ]);
  expect(result.notes.join()).toMatch(/3 voting members, 2 healthy without mn02/);
});

test('a rebuilt first control-plane node rejoins through the second', async () => {
  const cluster = membershipOutput({
    node: 'mn01|Unknown|10.0.0.11|v1.29.6|{}|',
    members: [
      { name: 'mn01', address: '10.0.0.11', healthy: false },
      { name: 'mn02', address: '10.0.0.22' },
      { name: 'mn03', address: '10.0.0.33' },
    ],
  });
  const hosts = {
    mn01: kubeadmStateOutput.bare,
    mn02: kubeadmStateOutput.controlPlane,
    mn03: kubeadmStateOutput.controlPlane,
  };
  const result = await run('mn01', { hosts, cluster });
  expect(result.said().slice(0, 3)).toEqual([
    'mn02: command remove etcd member mn01 (a1)',
    'mn02: command delete Node mn01 and its pods',
    'mn02: output bootstrap token for mn01',
  ]);
});

test('a member removal that would lose quorum is refused with the calculation', async () => {
  const cluster = membershipOutput({
    node: 'mn02|Unknown|10.0.0.22|v1.29.6|{}|',
    members: [{ name: 'mn01', address: '10.0.0.11' }, dead, { name: 'mn03', address: '10.0.0.33', healthy: false }],
  });
  const hosts = { mn01: kubeadmStateOutput.controlPlane, mn02: kubeadmStateOutput.bare, mn03: '' };
  await expect(run('mn02', { hosts, cluster })).rejects.toThrow(/lose its quorum: 3 voting members, 1 healthy/);
});

test('an interrupted join is reset first, and the deleted etcd data is reported', async () => {
  const hosts = { ...others, mn02: `${kubeadmStateOutput.some}\ndata 2048` };
  const result = await run('mn02', { hosts, cluster: membershipOutput({ members }) });
  expect(result.said()).toEqual(['mn02: kubeadm-reset mn02', ...joinSteps, ...waits]);
  const [reset] = result.appliedChanges;
  expect(reset?.changes.map(({ path, from }) => `${path}: ${from}`)).toContain('etcd data: 2048 KiB in /var/lib/etcd');
  const stubs = { kubeadm: '', systemctl: '', crictl: '', iptables: '', 'iptables-restore': '', ipvsadm: '' };
  const calls = await recordCalls(reset?.ran.map(({ text }) => `( ${text}\n)`).join('\n'), stubs);
  expect(calls).toMatch(/^kubeadm reset .* --skip-phases remove-etcd-member$/m);
  expect(calls).not.toMatch(/^(iptables|ipvsadm)/m);
});

test('the CA of another cluster is refused', async () => {
  const hosts = {
    ...others,
    wn01: kubeadmStateOutput.worker.replace('ca cafe', 'ca beef').replace(/^node.*$/m, 'node'),
  };
  await expect(run('wn01', { hosts })).rejects.toThrow(/another cluster/);
});

test('the join is refused without a healthy control-plane node', async () => {
  await expect(run('wn01', { hosts: { mn01: '', mn02: '', mn03: '', wn01: '' } })).rejects.toThrow(
    /no control-plane node/,
  );
});

test('an unreachable control-plane node is skipped', async () => {
  const result = await run('wn01', { hosts: { mn03: kubeadmStateOutput.controlPlane, mn02: '', wn01: '' } });
  expect(result.said()[0]).toBe('mn03: output bootstrap token for wn01');
});

const plan = async (scenario: Scenario, on = 'mn02'): Promise<readonly string[]> =>
  (await run(on, { ...scenario, check: true })).said();

test('--check lists the same steps as a real run, except for waits', async () => {
  const scenario = {
    hosts: { ...others, mn02: kubeadmStateOutput.some },
    cluster: membershipOutput({ members: [...members, dead] }),
  };
  const real = (await run('mn02', scenario)).said().filter((item) => !/: gate |haproxy backend/.test(item));
  expect(await plan(scenario)).toEqual(real);
});

test.each([
  { kubelet: {}, dependsOn: undefined },
  { kubelet: { maxPods: 150 }, dependsOn: 'whether kubelet-config starts the kubelet' },
])('--check of a stopped kubelet with the settings $kubelet depends on $dependsOn', async ({ kubelet, dependsOn }) => {
  const stopped = kubeadmStateOutput.worker.replace('kubelet healthy\n', '');
  const node = 'wn01|True|10.0.0.100|v1.29.6|{}|False';
  const fake = fakeHosts({
    hosts: inventory,
    answer: answer({ ...others, wn01: stopped }, membershipOutput({ node })),
  });
  const { appliedChanges } = await fake.run(kubeadmJoin(clusterInput({ kubelet })), 'wn01', { check: true });
  expect(appliedChanges.map(({ name, changes }) => [name, changes[0]?.dependsOn])).toEqual([
    ['command restart the kubelet to register Node wn01', dependsOn],
  ]);
});

test('--check before the cluster exists plans joins through the first node', async () => {
  const hosts = { mn01: '', mn02: '', mn03: '', wn01: '' };
  expect(await plan({ hosts })).toEqual(joinSteps);
  expect(await plan({ hosts }, 'mn01')).toEqual([]);
  expect(await plan({ hosts, failedHosts: ['mn01'] }, 'mn03')).toEqual(
    joinSteps.map((item) => item.replaceAll('mn02', 'mn03').replaceAll('mn01', 'mn02')),
  );
  const checked = await run('wn01', { hosts, check: true });
  expect(checked.notes.join()).toMatch(/join credentials .* only in a real run/);
  expect(checked.appliedChanges.flatMap((change) => change.ran)).toEqual([]);
});

test.each([
  [
    'Node deleted while it ran',
    { node: '' },
    ['mn02: command restart the kubelet to register Node mn02', 'mn02: command mark Node mn02 as control plane'],
  ],
  ['not yet marked', { node: 'mn02|True|10.0.0.22|v1.29.6|{}|' }, ['mn02: command mark Node mn02 as control plane']],
])('a joined control-plane node is repaired: %s', async (_, { node }, expected) => {
  const cluster = membershipOutput({ node, members: [...members, { name: 'mn02', address: '10.0.0.22' }] });
  const result = await run('mn02', { hosts: { ...others, mn02: kubeadmStateOutput.controlPlane }, cluster });
  expect(result.said()).toEqual([...expected, ...waits]);
});

test.each(shells)('an unknown configuration field fails before the join starts (%s)', async (shell) => {
  const { appliedChanges } = await run('wn01', { hosts: { ...others, wn01: kubeadmStateOutput.bare } });
  const script = appliedChanges.find(({ name }) => name.startsWith('kubeadm-join'))?.ran[0];
  if (script === undefined) throw new Error('nothing was run');
  const error = 'strict decoding error: unknown field "cgroupDrvier"';
  const kubeadm = `case "$*" in
  'config validate --help') echo 'Usage: kubeadm config validate [flags]' ;;
  'config validate --config '*) echo '${error}'; exit 1 ;;
  *) exit 9 ;;
esac`;
  const path = [await stubCommands({ kubeadm })];
  const rebased = rebaseScript(await createFileTree({}), sh`eval ${script.text}`);
  const { code, stderr } = await runOn(shell, rebased, { path }, 'kind: x\n');
  expect([code, stderr.toString()]).toEqual([65, `${error}\n`]);
});
