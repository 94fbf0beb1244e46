import { expect, test } from 'vitest';
import { sh } from '../../../lib/index.ts';
import { fakeHosts, type RunOptions, type RunResult } from '../../../lib/testing/index.ts';
import { kubeadmJoin } from '../../../roles/kubeadm-join/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { inventory, kubeadmStateOutput, membershipOutput } from '../../support/kubernetes-hosts.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const token = 'canary.secretsecret0000';
const isCluster = (script: string): boolean => script.includes('@@ ');
const isHost = (script: string): boolean => script.includes('unfinished init');

interface Scene extends RunOptions {
  readonly hosts: Readonly<Record<string, string>>;
  readonly cluster?: string;
  readonly version?: string;
}

async function run(
  on: string,
  { hosts, cluster = membershipOutput({}), version = '1.29.6', ...options }: Scene,
): Promise<RunResult> {
  const made = fakeHosts({
    hosts: inventory,
    answer(name, script) {
      if (isCluster(script)) return cluster;
      return isHost(script) || script === '' ? hosts[name] : 'no';
    },
    reply: (_name, script) => (script.includes('token create') ? `${token}\n` : ''),
  });
  return made.run(kubeadmJoin(clusterInput({ version })), on, options);
}

/** Everything an operator, a log or `ps` could see. */
const visible = ({ appliedChanges: deeds, notes }: RunResult): string =>
  JSON.stringify([notes, deeds.map((deed) => [deed.name, deed.changes, deed.ran.map((each) => each.text)])]);

const others = { mn01: kubeadmStateOutput.controlPlane, mn03: kubeadmStateOutput.controlPlane };
const members = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'mn03', address: '10.0.0.33' },
];
const dead = { name: 'mn02', address: '10.0.0.22', healthy: false };
const joins = [
  'mn01: output bootstrap token for mn02',
  'mn01: kubeadm-certs certificates for mn02',
  'mn02: kubeadm-join mn02',
  'mn01: command join data of mn02 revoked',
];
const gates = [
  'mn02: gate the API server of mn02 is ready',
  'mn02: gate Node mn02 is registered as 10.0.0.22',
  'mn01: gate etcd is whole with mn02',
];

test('a bare control plane joins through another one', async () => {
  const done = await run('mn02', {
    hosts: { ...others, mn02: kubeadmStateOutput.bare },
    cluster: membershipOutput({ members }),
  });
  expect(done.said()).toEqual([...joins, ...gates]);
});

test.each(['mn01', 'mn03'])('etcd beside the API server of %s cannot be asked: another one is', async (deaf) => {
  const made = fakeHosts({
    hosts: inventory,
    answer(name, script) {
      if (isCluster(script)) return name === deaf ? '' : membershipOutput({ members });
      return isHost(script) || script === '' ? { ...others, mn02: kubeadmStateOutput.bare }[name] : 'no';
    },
    reply: (_name, script) => (script.includes('token create') ? `${token}\n` : ''),
  });
  const done = await made.run(kubeadmJoin(clusterInput()), 'mn02');
  const asked = deaf === 'mn01' ? 'mn03' : 'mn01';
  expect(done.said()).toEqual([...joins, ...gates].map((line) => line.replace(/^mn01/, asked)));
});

test('a bare worker', async () => {
  const done = await run('wn01', { hosts: { ...others, wn01: kubeadmStateOutput.bare } });
  expect(done.said()).toEqual([
    'mn01: output bootstrap token for wn01',
    'wn01: kubeadm-join wn01',
    'mn01: command join data of wn01 revoked',
    'wn01: gate Node wn01 is registered as 10.0.0.100',
  ]);
});

test('no secret is seen anywhere but on the stdin that is meant to carry it', async () => {
  const done = await run('mn02', {
    hosts: { ...others, mn02: kubeadmStateOutput.bare },
    cluster: membershipOutput({ members }),
  });
  const [, upload, join] = done.appliedChanges.map((deed) => deed.ran.map((each) => each.stdin).join(''));
  expect(join).toContain(`token: ${token}`);
  const [key] = /certificateKey: ([0-9a-f]{64})/.exec(join ?? '')?.slice(1) ?? [];
  expect(key).toBeDefined();
  expect(upload).toContain(`certificateKey: ${key}`);
  expect(visible(done)).not.toContain(token);
  expect(visible(done)).not.toContain('secretsecret0000');
  expect(visible(done)).not.toContain(key);
  expect(join).toMatch(/caCertHashes:\n +- sha256:[0-9a-f]{64}\n/);
  expect(visible(done)).toContain('bootstrap-token-canary');
});

test('the token is revoked when the join fails, and the failure is what is told', async () => {
  const failing = fakeHosts({
    hosts: inventory,
    answer: (name, script) =>
      isCluster(script) ? membershipOutput({}) : isHost(script) || script === '' ? { ...others, wn01: '' }[name] : 'no',
    reply(_name, script) {
      if (script.includes('token create')) return token;
      if (script.includes('kubeadm join')) throw new Error('kubeadm join failed');
      if (script.includes('delete secret')) throw new Error('the API went away');
      return '';
    },
  });
  await expect(failing.run(kubeadmJoin(clusterInput()), 'wn01')).rejects.toThrow('kubeadm join failed');
  expect(failing.said().at(-1)).toBe('mn01: command join data of wn01 revoked');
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

test('a machine built anew under its old name', async () => {
  const cluster = membershipOutput({ node: 'mn02|Unknown|10.0.0.22|v1.29.6|{}|', members: [...members, dead] });
  const done = await run('mn02', { hosts: { ...others, mn02: kubeadmStateOutput.bare }, cluster });
  expect(done.said()).toEqual([
    'mn01: command etcd member mn02 (a3) removed',
    'mn01: command Node mn02 and its pods deleted',
    ...joins,
    ...gates,
  ]);
  expect(done.notes).toContain('etcd: 3 voting members, 2 healthy without mn02; quorum is 2 now and 2 of 2 afterwards');
});

test('the first control plane of the inventory is no exception', async () => {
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
  const done = await run('mn01', { hosts, cluster });
  expect(done.said().slice(0, 3)).toEqual([
    'mn02: command etcd member mn01 (a1) removed',
    'mn02: command Node mn01 and its pods deleted',
    'mn02: output bootstrap token for mn01',
  ]);
});

test('what would cost the quorum is refused, with the sum', async () => {
  const cluster = membershipOutput({
    node: 'mn02|Unknown|10.0.0.22|v1.29.6|{}|',
    members: [{ name: 'mn01', address: '10.0.0.11' }, dead, { name: 'mn03', address: '10.0.0.33', healthy: false }],
  });
  const hosts = { mn01: kubeadmStateOutput.controlPlane, mn02: kubeadmStateOutput.bare, mn03: '' };
  await expect(run('mn02', { hosts, cluster })).rejects.toThrow(/lose its quorum: 3 voting members, 1 healthy/);
});

test('a join that broke off is cleared away first, and says what goes', async () => {
  const hosts = { ...others, mn02: `${kubeadmStateOutput.some}\ndata 2048` };
  const done = await run('mn02', { hosts, cluster: membershipOutput({ members }) });
  expect(done.said()).toEqual(['mn02: kubeadm-reset mn02', ...joins, ...gates]);
  const [reset] = done.appliedChanges;
  expect(reset?.changes.map(({ path, from }) => `${path}: ${from}`)).toContain('etcd data: 2048 KiB in /var/lib/etcd');
  const text = reset?.ran.map((each) => each.text).join('\n') ?? '';
  expect(text).not.toMatch(/iptables|ipvsadm|rm -rf \/etc\/cni/);
  expect(text).toContain('--skip-phases remove-etcd-member >');
});

test('the CA of another cluster is refused', async () => {
  const hosts = {
    ...others,
    wn01: kubeadmStateOutput.worker.replace('ca cafe', 'ca beef').replace(/^node.*$/m, 'node'),
  };
  await expect(run('wn01', { hosts })).rejects.toThrow(/another cluster/);
});

test('without a control plane nothing is guessed', async () => {
  await expect(run('wn01', { hosts: { mn01: '', mn02: '', mn03: '', wn01: '' } })).rejects.toThrow(/no control plane/);
});

test('an unreachable control plane is passed over', async () => {
  const done = await run('wn01', { hosts: { mn03: kubeadmStateOutput.controlPlane, mn02: '', wn01: '' } });
  expect(done.said()[0]).toBe('mn03: output bootstrap token for wn01');
});

const planOf = async (scene: Scene, on = 'mn02'): Promise<readonly string[]> =>
  (await run(on, { ...scene, check: true })).said();

test('--check lists what the run then does, gates apart', async () => {
  const scene = {
    hosts: { ...others, mn02: kubeadmStateOutput.some },
    cluster: membershipOutput({ members: [...members, dead] }),
  };
  const real = (await run('mn02', scene)).said().filter((each) => !each.includes(': gate '));
  expect(await planOf(scene)).toEqual(real);
});

test('--check before there is a cluster: the others would join through the first', async () => {
  const hosts = { mn01: '', mn02: '', mn03: '', wn01: '' };
  expect(await planOf({ hosts })).toEqual(joins);
  expect(await planOf({ hosts }, 'mn01')).toEqual([]);
  expect(await planOf({ hosts, failedHosts: ['mn01'] }, 'mn03')).toEqual(
    joins.map((each) => each.replaceAll('mn02', 'mn03').replaceAll('mn01', 'mn02')),
  );
  const checked = await run('wn01', { hosts, check: true });
  expect(checked.notes.join()).toMatch(/minted at run time/);
  expect(checked.appliedChanges.flatMap((deed) => deed.ran)).toEqual([]);
});

test.each([
  [
    'Node deleted while it ran',
    { node: '' },
    ['mn02: command kubelet of mn02 registers its Node', 'mn02: command Node mn02 is marked as a control plane'],
  ],
  [
    'not yet marked',
    { node: 'mn02|True|10.0.0.22|v1.29.6|{}|' },
    ['mn02: command Node mn02 is marked as a control plane'],
  ],
])('a control plane that is nearly there: %s', async (_, { node }, wished) => {
  const cluster = membershipOutput({ node, members: [...members, { name: 'mn02', address: '10.0.0.22' }] });
  const done = await run('mn02', { hosts: { ...others, mn02: kubeadmStateOutput.controlPlane }, cluster });
  expect(done.said()).toEqual([...wished, ...gates]);
});

test.each(shells)('a field that kubeadm does not know ends it before it joins, under %s', async (shell) => {
  const { appliedChanges: deeds } = await run('wn01', { hosts: { ...others, wn01: kubeadmStateOutput.bare } });
  const script = deeds.find(({ name }) => name.startsWith('kubeadm-join'))?.ran[0];
  if (script === undefined) throw new Error('nothing was run');
  const said = 'strict decoding error: unknown field "cgroupDrvier"';
  const kubeadm = `case "$*" in
  'config validate --help') echo 'Usage: kubeadm config validate [flags]' ;;
  'config validate --config '*) echo '${said}'; exit 1 ;;
  *) exit 9 ;;
esac`;
  const path = [await stubCommands({ kubeadm })];
  const again = rebaseScript(await createFileTree({}), sh`eval ${script.text}`);
  const { code, stderr } = await runOn(shell, again, { path }, 'kind: x\n');
  expect([code, stderr.toString()]).toEqual([65, `${said}\n`]);
});
