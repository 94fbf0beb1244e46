import { describe, expect, test } from 'vitest';
import type { z } from 'zod';
import { fakeHosts, host, type RunResult } from '../../../entries/testing.ts';
import { fileExistsProbe } from '../../../kube/api/record.ts';
import { staticPodManifestPath } from '../../../kube/control-plane/static-pod.ts';
import { uncordonedNode } from '../../../kube/drain/cordon.ts';
import { nodeNamesProbe } from '../../../kube/drain/only-node.ts';
import { drainStateProbe } from '../../../kube/drain/state.ts';
import { memberMarker } from '../../../kube/etcd/external/paths.ts';
import { localEtcdctl } from '../../../kube/etcd/external/peers.ts';
import { etcdStateProbe } from '../../../kube/etcd/state.ts';
import { etcdManifest, kubeletConf, patchMarker, upgradeMarker, vipMarker } from '../../../kube/paths.ts';
import { commandFailed } from '../../../lib/core/errors.ts';
import type { HostView } from '../../../lib/index.ts';
import { pendingUpdatesProbe } from '../../../lib/internal.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { osPatch } from '../../../roles/os-patch/index.ts';
import { rebooted } from '../../../roles/os-patch/reboot.ts';
import { listExcluded, osPatchVars } from '../../../roles/os-patch/vars.ts';
import { debugPod, drainOutput } from '../../support/drain-outputs.ts';
import {
  answerBeforeChanges,
  apiServerOn,
  inventory,
  kubeadmStateOutput,
  runsEtcdProbe,
  runsProbe,
  stateOutputs,
} from '../../support/kubernetes-hosts.ts';
import { type ProbeOutputs } from '../../support/named-probes.ts';
import { localWriter, noPriorChanges } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

/** The cluster, and the state of the host that is patched. Every check of a command or wait fails at first. */
interface Scenario {
  readonly hosts?: readonly HostView[];
  readonly vars?: Partial<z.input<typeof osPatchVars>>;
  readonly check?: boolean;
  /** The output of `apt-get --simulate`. */
  readonly plan?: string;
  readonly manager?: 'apt' | 'dnf';
  readonly reboot?: 'now' | 'after the update';
  readonly isController?: boolean;
  readonly files?: readonly string[];
  readonly isJoined?: boolean;
  /** The cordon fields of the Node. */
  readonly cordon?: string;
  readonly pods?: readonly object[];
  readonly unreachable?: readonly string[];
  readonly apiDown?: readonly string[];
  readonly etcdDown?: readonly string[];
  readonly withoutKeepalived?: boolean;
  /** The write with this number fails. */
  readonly failAt?: number;
}

const update = 'Inst tool [1] (2 stable)';
const etcdHosts = [1, 2, 3].map((n) => host(`et0${n}`, `10.0.0.${n}`, 'etcd'));
const named = (...names: readonly string[]) => inventory.filter(({ name }) => names.includes(name));

function etcdOutput(members: readonly HostView[], leader: string, down: readonly string[]): string {
  const id = (name: string): number => members.findIndex((member) => member.name === name) + 1;
  const url = ({ address }: HostView, port: number): string => `https://${address}:${port}`;
  const list = members.map((member) => ({
    ID: id(member.name),
    name: member.name,
    peerURLs: [url(member, 2380)],
    clientURLs: [url(member, 2379)],
  }));
  const health = members.map((member) => ({ endpoint: url(member, 2379), health: !down.includes(member.name) }));
  const statuses = members.map(({ name }) => ({ Status: { header: { member_id: id(name) }, leader: id(leader) } }));
  return formatSections({
    members: JSON.stringify({ members: list }),
    alarms: '{}',
    health: JSON.stringify(health),
    status: JSON.stringify(statuses),
  });
}

function listFiles({ groups }: HostView, isStacked: boolean): readonly string[] {
  if (groups.includes('etcd')) return [memberMarker];
  if (groups.includes('workers')) return [kubeletConf];
  return [kubeletConf, staticPodManifestPath('kube-apiserver'), ...(isStacked ? [etcdManifest] : [])];
}

function patchOn(target: string, scenario: Scenario) {
  const { hosts = inventory, plan = '', unreachable = [], apiDown = [], etcdDown = [], files = [] } = scenario;
  const given = { endpoint: 'api.example', ...scenario.vars };
  const vars = osPatchVars.parse(given);
  const isStacked = !hosts.some(({ groups }) => groups.includes('etcd'));
  const members = hosts.filter(({ groups }) => groups.includes(isStacked ? 'controlPlane' : 'etcd'));
  const hasRun = (name: string): boolean => cluster.appliedChanges.some((change) => change.name === name);
  const cordon = (): string =>
    scenario.cordon ?? (hasRun(`drain ${target}`) && !scenario.check ? 'true\tpatch; x' : '\t');
  function rebootOutput(): string {
    const isUpdated = scenario.check !== true && hasRun('pkgUpgrade all packages');
    const isRequired = scenario.reboot === 'now' || (scenario.reboot !== undefined && isUpdated);
    const once = vars.rebootOnce === undefined ? 'unseen' : 'pending';
    return [scenario.isController ? '- ' : '- root', isRequired ? 'yes' : 'no', 'boot/1', 600, once].join('\n');
  }
  function answerOn(self: HostView, script: string): string | undefined {
    const { name, address } = self;
    const api = apiServerOn(name);
    if (runsProbe(script, pendingUpdatesProbe(listExcluded(vars))))
      return `finished\n${scenario.manager ?? 'apt'}\n\nplan upgrade\n${plan}\n# dnf.conf\n`;
    if (runsProbe(script, rebooted(vars).probe)) return rebootOutput();
    if (runsEtcdProbe(name, script) || runsProbe(script, etcdStateProbe(localEtcdctl(address))))
      return etcdDown.includes(name) ? '' : etcdOutput(members, target, etcdDown);
    if (runsProbe(script, fileExistsProbe(vipMarker))) return name === 'mn01' ? 'yes' : '';
    if (runsProbe(script, nodeNamesProbe(api))) return target;
    if (runsProbe(script, drainStateProbe(target, api))) return drainOutput(scenario.pods, cordon());
    return runsProbe(script, uncordonedNode(target, api).probe)
      ? cordon()
      : answerBeforeChanges(outputsOn(self))(name, script);
  }
  const outputsOn = (self: HostView): ProbeOutputs => ({
    ...stateOutputs(apiDown.includes(self.name) ? '' : kubeadmStateOutput.controlPlane),
    'patch-state': [...(scenario.isJoined === false ? [] : listFiles(self, isStacked)), ...files].join('\n'),
    'can-hold-vip': scenario.withoutKeepalived ? '' : 'yes',
  });
  let writes = 0;
  const cluster = fakeHosts({
    hosts,
    answer(name, script) {
      const self = hosts.find((entry) => entry.name === name && !unreachable.includes(name));
      return self && answerOn(self, script);
    },
    reply(name, script) {
      if (runsProbe(script, drainStateProbe(target, apiServerOn(name)))) return drainOutput();
      if (++writes === scenario.failAt) throw commandFailed('injected');
      return 'booted';
    },
  });
  return { cluster, result: cluster.run(osPatch(given), target, { check: scenario.check ?? false }) };
}

const stepsOf = async (target: string, scenario: Scenario): Promise<readonly string[]> =>
  (await patchOn(target, scenario).result).said();

function expectInOrder(steps: readonly string[], expected: readonly string[]): void {
  const found = steps.filter((step, i) => expected.includes(step) && steps.indexOf(step) === i);
  expect(found).toEqual(expected);
}

const changesOf = ({ appliedChanges }: RunResult, name: string) =>
  appliedChanges.find((change) => change.name === name)?.changes;

describe('a worker', () => {
  test('with nothing to do is not drained', async () => {
    for (const step of ['resume', 'prepare', 'patch'] as const)
      expect(await stepsOf('wn01', { vars: { step } })).toEqual([]);
  });

  test('is drained after the download, and uncordoned after the reboot', async () => {
    expect(await stepsOf('wn01', { plan: update, reboot: 'after the update' })).toEqual([
      'wn01: pkgUpgrade download',
      'wn01: command record the start of the patch',
      'mn01: drain wn01',
      'wn01: pkgUpgrade all packages',
      'wn01: reboot when required',
      'wn01: command start the kubelet',
      'wn01: gate Node wn01 and its pods are Ready',
      'mn02: cordon wn01',
      'wn01: command record the end of the patch',
    ]);
  });

  test.each<[string, Scenario, boolean]>([
    ['an update that needs none', { plan: update }, false],
    ['an earlier update', { reboot: 'now' }, true],
    ['rebootOnce', { vars: { rebootOnce: 'OPS-1' } }, true],
    ['patch.reboot: false', { plan: update, reboot: 'now', vars: { reboot: false } }, false],
    ['the controller', { plan: update, reboot: 'now', isController: true }, false],
  ])('reboot with %s', async (_, scenario, reboots) => {
    const steps = await stepsOf('wn01', scenario);
    expect(steps).toContain('mn01: drain wn01');
    expect(steps.includes('wn01: reboot when required')).toBe(reboots);
  });

  test('that only needs a reboot which is not allowed is listed, and not drained', async () => {
    const result = await patchOn('wn01', { reboot: 'now', vars: { reboot: false } }).result;
    expect([result.said(), result.notes]).toEqual([[], [expect.stringContaining('needs a reboot')]]);
  });

  test.each([
    ['the operator', 'true\t'],
    ['an upgrade', 'true\tupgrade: kubelet; x'],
  ])('stays cordoned if %s cordoned it', async (_, cordon) => {
    const steps = await stepsOf('wn01', { plan: update, cordon });
    expect(steps).toContain('wn01: pkgUpgrade all packages');
    expect(steps).not.toContain('mn02: cordon wn01');
  });

  test('that has not joined is only updated', async () => {
    const steps = await stepsOf('wn01', { plan: update, manager: 'dnf', isJoined: false, unreachable: ['mn01'] });
    expect(steps.filter((step) => !step.includes('record'))).toEqual([
      'wn01: pkgUpgrade download',
      'wn01: pkgUpgrade all packages',
    ]);
  });

  test.each([
    ['the download', 1, 'wn01: pkgUpgrade download'],
    ['the update', 4, 'wn01: pkgUpgrade all packages'],
  ])('nothing follows a failure of %s', async (_, failAt, last) => {
    const { cluster, result } = patchOn('wn01', { plan: update, failAt });
    await expect(result).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(cluster.said().at(-1)).toBe(last);
  });
});

describe('a control-plane node', () => {
  const work = { plan: update, reboot: 'after the update' } as const;

  test('gives up its backends, etcd leadership and the virtual IP, and gets them back when it is healthy', async () => {
    expectInOrder(await stepsOf('mn01', work), [
      'mn02: drain mn01',
      'mn03: command drain haproxy backend mn01',
      'mn01: etcd move leadership away from mn01',
      'mn01: command release the virtual IP',
      'mn01: pkgUpgrade all packages',
      'mn01: command stop the API server',
      'mn01: reboot when required',
      'mn01: gate the API server of mn01 is ready',
      'mn01: gate etcd is healthy with member mn01',
      'mn03: command enable haproxy backend mn01',
      'mn01: command start keepalived',
      'mn02: command hand the virtual IP back',
      'mn02: cordon mn01',
    ]);
  });

  test('that did not hold the virtual IP does not move it', async () => {
    expect((await stepsOf('mn02', work)).filter((step) => step.includes('hand the virtual IP'))).toEqual([]);
  });

  test.each([
    ['node-local', ['mn01', 'mn02', 'mn03', 'wn01']],
    ['external', []],
  ] as const)('in the mode %s is drained in the haproxy of %j', async (endpointMode, balancers) => {
    const steps = await stepsOf('mn02', { ...work, vars: { endpointMode } });
    const drained = steps.filter((step) => step.endsWith('drain haproxy backend mn02')).map((step) => step.slice(0, 4));
    expect([...new Set(drained)].toSorted()).toEqual(balancers);
    expect(steps.filter((step) => /keepalived|virtual IP/.test(step))).toEqual([]);
    expect(steps).toContain('mn02: command stop the API server');
  });

  test.each<[string, Scenario, string]>([
    ['another member is unhealthy', { etcdDown: ['mn03'] }, 'cannot vote: mn03'],
    ['etcd does not respond', { etcdDown: ['mn02'] }, 'does not respond on mn02'],
    ['another member is unreachable', { unreachable: ['mn02'] }, 'mn02 is unreachable'],
    ['no other API server is ready', { apiDown: ['mn02', 'mn03'] }, 'a ready API server'],
    ['no other node can hold the virtual IP', { withoutKeepalived: true }, 'keepalived'],
    [
      'no other API server is ready behind a balancer',
      { apiDown: ['mn02', 'mn03'], vars: { endpointMode: 'external' } },
      'API',
    ],
    ['etcd has two members', { hosts: named('mn01', 'mn02') }, 'lose its quorum'],
  ])('is refused before the drain if %s', async (_, scenario, text) => {
    const { cluster, result } = patchOn('mn01', { ...work, ...scenario });
    await expect(result).rejects.toMatchObject({ code: 'Refused', message: expect.stringContaining(text) });
    expect(cluster.said()).toEqual(['mn01: pkgUpgrade download']);
  });

  test.each<[string, Scenario]>([
    ['with two members and allowQuorumLoss', { hosts: named('mn01', 'mn02'), vars: { allowQuorumLoss: true } }],
    ['while it is unhealthy itself', { apiDown: ['mn01'], etcdDown: ['mn01'] }],
  ])('is patched %s', async (_, scenario) => {
    expect(await stepsOf('mn01', { ...work, ...scenario })).toContain('mn01: reboot when required');
  });

  test('that is the only machine keeps its pods, its virtual IP and its API server until the reboot', async () => {
    const result = await patchOn('mn01', { ...work, hosts: named('mn01') }).result;
    expect(result.said().filter((step) => /drain|release|stop|cordon/.test(step))).toEqual([]);
    expectInOrder(result.said(), ['mn01: reboot when required', 'mn01: gate Node mn01 and its pods are Ready']);
    expect(result.notes).toContainEqual(expect.stringContaining('only control-plane node'));
  });

  test('does not ask an external etcd', async () => {
    const steps = await stepsOf('mn01', { ...work, hosts: [...inventory, ...etcdHosts], etcdDown: ['et01'] });
    expect(steps.filter((step) => step.includes('etcd is healthy'))).toEqual([]);
  });
});

describe('an external etcd host', () => {
  const hosts = [...inventory, ...etcdHosts];

  test('hands over the leadership, and is healthy again before the role ends', async () => {
    expect(await stepsOf('et01', { hosts, reboot: 'now' })).toEqual([
      'et01: command record the start of the patch',
      'et01: etcd move leadership away from et01',
      'et01: etcd move leadership away from et01',
      'et01: reboot when required',
      'et01: gate etcd is healthy with member et01',
      'et01: command record the end of the patch',
    ]);
  });

  test('is refused while another member is unhealthy', async () => {
    await expect(stepsOf('et01', { hosts, reboot: 'now', etcdDown: ['et03'] })).rejects.toMatchObject({
      code: 'Refused',
    });
  });

  test('that is the only member is patched with a note', async () => {
    const { notes } = await patchOn('et01', { hosts: hosts.slice(0, -2), reboot: 'now' }).result;
    expect(notes).toEqual([expect.stringContaining('only etcd member')]);
  });
});

describe('the step resume', () => {
  const interrupted = { vars: { step: 'resume' }, files: [patchMarker], cordon: 'true\tpatch; x' } as const;

  test('leaves a host alone that no run has begun', async () => {
    expect(await stepsOf('mn01', { vars: { step: 'resume' }, plan: update })).toEqual([]);
  });

  test.each(['', 'failed'])('returns a rebooted host to service if the plan is %j', async (plan) => {
    const steps = await stepsOf('mn01', { ...interrupted, plan });
    expect(steps.filter((step) => /pkgUpgrade|reboot|drain/.test(step))).toEqual([]);
    expectInOrder(steps, ['mn01: command start the kubelet', 'mn01: command start keepalived', 'mn02: cordon mn01']);
  });

  test('does the reboot that the interrupted run did not', async () => {
    expectInOrder(await stepsOf('wn01', { ...interrupted, reboot: 'now' }), [
      'wn01: reboot when required',
      'mn02: cordon wn01',
    ]);
  });

  test('is the only one that lists the host in a dry run', async () => {
    const scenario = { ...interrupted, plan: update, check: true };
    expect(await stepsOf('wn01', scenario)).toContain('wn01: pkgUpgrade all packages');
    expect(await stepsOf('wn01', { ...scenario, vars: {} })).toEqual([]);
  });
});

test('the step check changes nothing, and refuses what the patch of an earlier host cannot repair', async () => {
  const check = (name: string, more: Scenario) => stepsOf(name, { vars: { step: 'check' }, plan: update, ...more });
  await expect(check('wn01', { pods: [debugPod] })).rejects.toThrow('default/debug');
  await expect(check('mn01', { etcdDown: ['mn03'] })).rejects.toThrow('cannot vote: mn03');
  await expect(check('mn01', { hosts: named('mn01', 'mn02') })).rejects.toThrow('two members');
  expect(await check('mn01', { etcdDown: ['mn03'], plan: '' })).toEqual([]);
  expect(await check('mn03', { etcdDown: ['mn01'] })).toEqual([]);
});

describe('the step prepare', () => {
  const vars = { step: 'prepare' } as const;

  test.each<[Scenario, string]>([
    [{ plan: update }, '1 update pending'],
    [{ plan: `${update}\nInst new (1 stable)`, reboot: 'now' }, '2 updates pending; needs a reboot'],
    [{ plan: 'failed' }, 'the pending updates cannot be listed'],
  ])('only downloads with %j', async (scenario, note) => {
    const result = await patchOn('wn01', { ...scenario, vars }).result;
    expect([result.said(), result.notes]).toEqual([['wn01: pkgUpgrade download'], [note]]);
  });

  test.each<[Scenario, string]>([
    [{ pods: [debugPod] }, 'default/debug'],
    [{ files: [upgradeMarker] }, 'upgrade'],
  ])('refuses %j', async (scenario, text) => {
    const refusal = { code: 'Refused', message: expect.stringContaining(text) };
    await expect(stepsOf('wn01', { ...scenario, vars, plan: update })).rejects.toMatchObject(refusal);
  });
});

test.each<[Scenario, object]>([
  [{ plan: update }, { dependsOn: 'pkgUpgrade all packages' }],
  [{ plan: update, reboot: 'now' }, { path: 'reboot for updated packages' }],
  [
    { plan: `${update}\nInst linux-image-6.1.0-9-amd64 (6.1 stable)` },
    { path: 'reboot for linux-image-6.1.0-9-amd64' },
  ],
  [{ plan: 'Inst glibc (2.34-1)', manager: 'dnf' }, { path: 'reboot for glibc' }],
])('a dry run with %j lists the changes of a real one, and writes nothing', async (scenario, reboot) => {
  const result = await patchOn('mn02', { ...scenario, check: true }).result;
  const real = await patchOn('mn02', { reboot: 'after the update', ...scenario }).result;
  const changed = real.appliedChanges.filter(({ status }) => status === 'changed');
  expect(result.said()).toEqual(changed.map((change) => `${change.host}: ${change.name}`));
  expect(changesOf(result, 'reboot when required')).toMatchObject([reboot]);
  expect(result.appliedChanges.flatMap(({ ran }) => ran)).toEqual([]);
});

test.each(['a b', '-x', '/re/', 'a\nPin: x', ''])('exclude rejects %j', (name) => {
  expect(osPatchVars.safeParse({ endpoint: 'api.example', exclude: [name] }).success).toBe(false);
});

test('a reboot that times out names the var that sets its limit', async () => {
  const resource = rebooted(osPatchVars.parse({ endpoint: 'api.example', step: 'patch' }));
  const state = { isController: false, boot: 'a', limit: 0, isRequired: true, once: 'unseen', changes: [] } as const;
  await expect(
    resource.apply(localWriter('dash', { path: [await stubCommands({ systemctl: 'exit 1' })] }), state, noPriorChanges),
  ).rejects.toMatchObject({
    code: 'TimedOut',
    details: { fix: expect.stringContaining('`patch.rebootSeconds`') },
  });
});
