import { expect, test } from 'vitest';
import {
  type AnyResource,
  type Ensurable,
  type FirewallEnabledOptions,
  file,
  firewallEnabled,
  firewallRule,
  firewallRuleAbsent,
  service,
  tasks,
  withRollback,
} from '../../../../lib/index.ts';
import { formatSections } from '../../../../lib/script/sections.ts';
import { withoutNewDetails } from '../../../../lib/state/plan-wording.ts';
import { host } from '../../../../lib/testing/hosts.ts';
import { fakeHosts } from '../../../../lib/testing/test-hosts.ts';
import { noPriorChanges } from '../../../support/resource-harness.ts';

type Outputs = Record<string, string>;

const outputOf = (outputs: Outputs) =>
  Buffer.from(formatSections({ login: '10.0.0.5 50000 10.0.0.1 22\n', ...outputs }));
const ufw = (text: string) => ({ ufw: `${text}\n` });
const ssh = '/usr/lib/firewalld/services/ssh.xml:<port protocol="tcp" port="22"/>';
const stopped = (rows = '') => ({ firewalld: `public\n${ssh}\n[permanent]\npublic\n${rows}\n` });
const running = (runtime: string, permanent = runtime) => ({
  firewalld: `public\ndefault dev eth0\n${ssh}\n[runtime]\npublic\n${runtime}\n[permanent]\npublic\n${permanent}\n`,
});
const dropRule = '  rule priority="32767" drop';
const acceptRule = '  rule priority="32767" accept';
const inactiveUnit = { ufwPolicies: 'LoadState=loaded\nActiveState=inactive\n' };

test.each<[Outputs, FirewallEnabledOptions, string[]]>([
  [ufw('active\nENABLED=yes'), {}, []],
  [ufw('active\nENABLED=no'), {}, ['turn on ufw']],
  [ufw('active\nENABLED=yes\nDEFAULT_INPUT_POLICY="REJECT"'), {}, ['set default policy deny']],
  [
    { ...ufw('inactive\nENABLED=yes'), unitFiles: 'ufw masked\n' },
    {},
    ['turn on ufw', 'unmask ufw.service', 'enable ufw.service'],
  ],
  [stopped(), { incoming: 'reject' }, ['start firewalld']],
  [stopped(), {}, ['keep admitting ICMP (permanent)', 'set default policy deny (permanent)', 'start firewalld']],
  [stopped('  icmp-block-inversion: yes'), {}, ['set default policy deny (permanent)', 'start firewalld']],
  [running('  target: %%REJECT%%'), { incoming: 'reject' }, []],
  [running(dropRule, '  target: DROP'), {}, []],
  [
    running(dropRule, '  target: DROP'),
    { incoming: 'reject' },
    ['set default policy reject (permanent)', 'remove default rule deny (runtime)'],
  ],
  [{ ...ufw('active\nENABLED=yes'), ...inactiveUnit }, {}, ['start ufw.service']],
  [{ ...ufw('active\nENABLED=yes'), ufwPolicies: '-P INPUT ACCEPT\n' }, {}, ['load default policy deny']],
  [running('  forward: yes'), { incoming: 'reject' }, []],
  [
    running('  forward: yes'),
    { incoming: 'reject', forwarded: 'deny' },
    ['stop forwarding between the interfaces (permanent)', 'stop forwarding between the interfaces (runtime)'],
  ],
  [{ ...ufw('inactive'), ...inactiveUnit }, {}, ['turn on ufw', 'start ufw.service']],
  [{ ...ufw('inactive'), ufwPolicies: 'LoadState=not-found\nActiveState=inactive\n' }, {}, ['turn on ufw']],
  [
    { ...ufw('active\nENABLED=yes'), ufwPolicies: '-P FORWARD ACCEPT\n' },
    { forwarded: 'deny' },
    ['set default policy deny for forwarded traffic'],
  ],
  [stopped(), { incoming: 'allow', forwarded: 'deny' }, ['set default policy allow (permanent)', 'start firewalld']],
  [
    running(acceptRule, '  target: ACCEPT'),
    { incoming: 'reject' },
    ['keep admitting ICMP (permanent)', 'set default policy reject (permanent)', 'remove default rule allow (runtime)'],
  ],
])('the changes for %j and %j', (outputs, options, expected) => {
  const [resource] = firewallEnabled(options);
  const changes = resource.diff(resource.probe.parse(outputOf(outputs)), noPriorChanges);
  expect(changes.map(({ path }) => path.replace(' in zone public', ''))).toEqual(expected);
});

test('a plan of 0.20, which does not start ufw.service, still matches', () => {
  const [resource] = firewallEnabled();
  const changes = resource.diff(
    resource.probe.parse(outputOf({ ...ufw('inactive'), ...inactiveUnit })),
    noPriorChanges,
  );
  const planned = [{ path: 'turn on ufw' }];
  expect(changes).toHaveLength(2);
  expect(withoutNewDetails(planned, changes)).toEqual(planned);
});

/** A stub whose commands print the probe's output. */
const stubHost = (outputs: Outputs, notes: string[] = []) => ({
  host: 'web1',
  run: async () => ({ code: 0, stdout: outputOf(outputs), stderr: Buffer.alloc(0), ms: 0 }),
  upload: () => expect.unreachable(),
  note: (_: string, id: string) => void notes.push(id),
});

test.each<[string, Outputs, FirewallEnabledOptions, AnyResource[], boolean]>([
  ['no rule', ufw('inactive'), {}, [], true],
  ['an earlier rule', ufw('inactive'), {}, [firewallRule('22/tcp')], false],
  ['an earlier rule for others', ufw('inactive'), {}, [firewallRule('22/tcp', { from: '10.1.0.0/16' })], true],
  ['a rule on the host', ufw('inactive\n### tuple ### limit tcp 22 0.0.0.0/0 any 0.0.0.0/0 in'), {}, [], false],
  ['a policy that admits', ufw('inactive'), { incoming: 'allow' }, [], false],
  ['the service ssh', stopped('  services: ssh'), {}, [], false],
  ['a target that is replaced', running('  target: ACCEPT'), {}, [], true],
  ['an interface in another zone', running('trusted\n  target: ACCEPT\n  interfaces: eth0'), {}, [], false],
])('--check and the login, with %s', async (_, outputs, options, earlier, isNoted) => {
  const notes: string[] = [];
  await firewallEnabled(options)[0].explain?.(stubHost(outputs, notes), [], { check: true, earlier });
  expect(notes).toEqual(isNoted ? ['firewall-blocks-login'] : []);
});

const router = { login: '\n', forwarding: 'all\neth0\nwg0\n' };
const link = (name: string, rest = '') => `2: ${name}: <BROADCAST,UP> mtu 1500 ${rest}state UP\n`;
const dockerHost = {
  forwarding: 'eth0\ndocker0\nveth12ab34c\n',
  links: link('eth0') + link('docker0') + link('veth12ab34c@if4', 'master docker0 '),
  docker: 'rules\n',
};

test.each<[string, Outputs]>([
  ['an inactive ufw', ufw('inactive')],
  ['a firewall that is not installed yet', {}],
  ['a stopped firewalld', stopped()],
  ['Docker without its rules', { ...ufw('inactive'), ...dockerHost, docker: '' }],
  [
    'a bridge for VMs',
    {
      ...ufw('inactive'),
      forwarding: 'br0\n',
      links: link('br0') + link('eth0', 'master br0 ') + link('vnet0', 'master br0 '),
    },
  ],
])('--check refuses to cut a router, with %s', async (_, outputs) => {
  const explain = (earlier: AnyResource[]) =>
    firewallEnabled()[0].explain?.(stubHost({ ...router, ...outputs }), [], { check: true, earlier });
  await expect(explain([])).rejects.toThrow('[firewall-forwarding]');
  expect(await explain([file('/etc/default/ufw', { content: '' })])).toEqual([]);
});

const dockerPolicies = '-P FORWARD DROP\n';

test.each<[string, Outputs, FirewallEnabledOptions, string[]]>([
  ['only Docker', { ...ufw('inactive'), ...dockerHost }, {}, ['firewall-forwarding']],
  ['a VPN that is down', { ...ufw('inactive'), links: link('eth0') }, {}, ['firewall-forwarding']],
  [
    'a rule of ufw route',
    ufw('inactive\n### tuple ### route:allow any any 0.0.0.0/0 any 0.0.0.0/0 in_wg0'),
    {},
    ['firewall-forwarding'],
  ],
  ['a zone that forwards between its interfaces', stopped('  forward: yes\n  interfaces: eth0 wg0'), {}, []],
  [
    'the end of that',
    running('  forward: yes\n  interfaces: eth0 wg0'),
    { forwarded: 'deny' },
    ['firewall-blocks-traffic'],
  ],
  ['a running firewalld that goes on forwarding', running('  target: ACCEPT'), {}, ['firewall-forwarding']],
  ['a running firewalld that goes on blocking', running(''), { incoming: 'allow' }, ['firewall-forwarding']],
  ['a policy that the author keeps', stopped(), { forwarded: 'allow' }, []],
  ['a policy that the author ends', stopped(), { forwarded: 'deny' }, ['firewall-blocks-traffic']],
  ['a running firewalld that blocks already', running(''), {}, []],
  ["Docker's policy", { ...ufw('inactive'), ufwPolicies: dockerPolicies }, {}, []],
  ['a setting that accepts', { ...ufw('inactive'), ufwPolicies: 'DEFAULT_FORWARD_POLICY="ACCEPT"\n' }, {}, []],
])('--check on a router, with %s', async (_, outputs, options, expected) => {
  const notes: string[] = [];
  await firewallEnabled(options)[0].explain?.(stubHost({ ...router, ...outputs }, notes), [], {
    check: true,
    earlier: [],
  });
  expect(notes).toEqual(expected);
});

test.each<[Outputs, string[]]>([
  [{ ufwPolicies: '-P INPUT DROP\n-P FORWARD DROP\n-A ufw-skip-to-policy-input -j DROP\n' }, []],
  [{ ufwPolicies: `DEFAULT_FORWARD_POLICY=ACCEPT\n${dockerPolicies}-A ufw-skip-to-policy-forward -j ACCEPT\n` }, []],
  [{ ufwPolicies: '-P FORWARD ACCEPT\n' }, ['forwards (eth0, wg0) is allow now, but deny after']],
])('a converged ufw with %j has the faults %j', (outputs, expected) => {
  const [{ probe }] = firewallEnabled();
  const state = probe.parse(outputOf({ ...router, ...ufw('active\nENABLED=yes'), ...outputs }));
  expect(probe.notes?.(state)).toEqual([]);
  expect(probe.faults?.(state).map(({ message }) => message)).toEqual(
    expected.map((text) => expect.stringContaining(text)),
  );
});

test.each<[Outputs, boolean]>([
  [{ ...ufw('active\nENABLED=yes'), ...inactiveUnit }, false],
  [{ ...ufw('active\nENABLED=yes'), ufwPolicies: '-P INPUT ACCEPT\n' }, false],
  [{ ...ufw('inactive'), ...inactiveUnit }, true],
])('the change for %j notifies handlers: %s', (outputs, notifies) => {
  const [{ probe }] = firewallEnabled();
  expect(probe.notifies?.(probe.parse(outputOf(outputs)), noPriorChanges)).toBe(notifies);
});

test('a described host gets no fault from a rule that blocks before the firewall is turned on', async () => {
  const { notes } = await described('ufw').run(
    inTurn(firewallRule('80/tcp', { action: 'deny' }), firewallEnabled()),
    'web1',
  );
  expect(notes).toEqual([]);
});

test('firewalld is not started if that would stop nftables.service', async () => {
  const outputs = { ...stopped(), conflicts: 'nftables.service\n' };
  const [resource] = firewallEnabled();
  const applying = resource.apply(stubHost(outputs), resource.probe.parse(outputOf(outputs)), noPriorChanges);
  await expect(applying).rejects.toThrow('starting firewalld would stop nftables.service');
});

test.each([{ incoming: 'drop' }, { forwarded: 'keep' }, { firewall: 'pf' }, { zone: '--panic-on' }])(
  '%j is refused',
  (options) => {
    expect(() => Reflect.apply(firewallEnabled, undefined, [options])).toThrow(/^firewallEnabled: /);
  },
);

const described = (name: string, checks = {}) =>
  fakeHosts({ hosts: [host('web1', '192.0.2.31')], state: { packages: [name], units: { [name]: {} }, checks } });
const inTurn = (...calls: Ensurable[]) =>
  tasks('firewall', async ({ ensure }) => {
    for (const resources of calls) await ensure(resources);
  });

test('a failed login rolls back the firewall, and the rest of a surrounding withRollback', async () => {
  const run = (resources: Ensurable) => described('ufw', { 'a new login works': false }).run(inTurn(resources), 'web1');
  await expect(run(firewallEnabled())).rejects.toThrow('rolled back firewallEnabled incoming');
  await expect(
    run(withRollback(firewallRule('80/tcp'), file('/etc/a', { content: '' }), firewallEnabled())),
  ).rejects.toThrow('rolled back firewallRule 80/tcp, file /etc/a, firewallEnabled incoming');
});

test('--check gives no note of an inactive firewall that the run would turn on, and runs no command', async () => {
  const fake = described('ufw');
  const { notes } = await fake.run(inTurn(firewallRuleAbsent('80/tcp'), firewallEnabled()), 'web1', { check: true });
  expect([notes, fake.appliedChanges.flatMap(({ ran }) => ran)]).toEqual([[], []]);
});

test.each<[string, Ensurable, boolean]>([
  ['ufw', [], true],
  ['ufw', file('/etc/a', { content: '' }), true],
  ['ufw', firewallEnabled(), false],
  ['firewalld', service('firewalld', { running: true }), false],
])('the note of an inactive %s depends on the later steps: %#', async (name, later, isNoted) => {
  const { notes } = await described(name).run(inTurn(firewallRuleAbsent('80/tcp'), later), 'web1');
  const text = `${name} is not active, so its rules have no effect yet; turn it on with firewallEnabled()`;
  expect(notes.map((note) => note.includes(text))).toEqual(isNoted ? [true] : []);
});
