import { expect, test } from 'vitest';
import { runBatched } from '../../../../lib/connection/host-session.ts';
import {
  type FirewallRuleOptions,
  firewallRule,
  firewallRuleAbsent,
  type Script,
  type Writer,
} from '../../../../lib/index.ts';
import { formatSections } from '../../../../lib/script/sections.ts';
import { noPriorChanges } from '../../../support/resource-harness.ts';

const connection = '10.0.0.5 50000 10.0.0.1 2222';
const stateOf = (resource: ReturnType<typeof firewallRule>, outputs: Record<string, string>, login = connection) =>
  resource.probe.parse(Buffer.from(formatSections({ login: `${login}\n`, ...outputs })));

const anyone = 'allow tcp 2222 0.0.0.0/0 any 0.0.0.0/0 in';
const ufw = (...tuples: string[]) => ({ ufw: `active\n${tuples.map((tuple) => `### tuple ### ${tuple}\n`).join('')}` });
const firewalld = (...rows: string[]) => ({
  firewalld: `public\n<port protocol="tcp" port="22"/>\n[permanent]\npublic (default)\n  ${rows.join('\n  ')}\n\nwork\n  ports: 2222/tcp\n`,
});
const richRule = (source: string, verb: string) =>
  `\trule family="ipv4" source address="${source}" port port="2222" protocol="tcp" ${verb}`;

const resultOf = (output: string) => ({ code: 0, stdout: Buffer.from(output), stderr: Buffer.alloc(0), ms: 0 });

/** A stub that adds each script to `scripts`. */
const writerTo = (scripts: Script[]): Writer => ({
  host: 'web1',
  async run(script) {
    scripts.push(script);
    return resultOf('');
  },
  upload: () => expect.unreachable(),
});

test.each<[string, FirewallRuleOptions, string, boolean]>([
  ['2222/tcp', { action: 'deny' }, connection, true],
  ['1-65535/tcp', { action: 'reject', from: '10.0.0.0/8' }, connection, true],
  ['2222/tcp', { action: 'deny', from: '10.0.0.5' }, '::ffff:10.0.0.5 1 ::ffff:10.0.0.1 2222', true],
  ['22/tcp', { action: 'deny', from: 'fe80::/10' }, 'fe80::5%eth0 1 fe80::1%eth0 22', true],
  ['22/tcp', { action: 'deny' }, connection, false],
  ['2222/udp', { action: 'deny' }, connection, false],
  ['2222/tcp', { action: 'deny', from: '10.0.0.6' }, connection, false],
  ['2222/tcp', { action: 'deny' }, '', false],
])('blocking %s %j with the login "%s" is refused: %s', (port, options, login, isRefused) => {
  const resource = firewallRule(port, options);
  expect(resource.refuse?.(stateOf(resource, ufw(), login))?.code).toBe(isRefused ? 'Refused' : undefined);
});

test.each([
  ['no other rule', ufw(anyone), true],
  ['a limited rule', ufw('limit_log tcp 2222 0.0.0.0/0 any 0.0.0.0/0 in comment=6869'), true],
  ['a rule for another network', ufw(anyone, 'allow tcp 2222 0.0.0.0/0 any 10.1.0.0/16 in'), true],
  ['a rule for one interface', ufw(anyone, 'allow any any 0.0.0.0/0 any 0.0.0.0/0 in_wg0'), true],
  ['an outgoing and a routed rule', ufw(anyone, anyone.replace(/in$/, 'out'), `route:${anyone}`), true],
  [
    'a block above the other rule',
    ufw(anyone, 'deny any any 0.0.0.0/0 any 10.0.0.0/8 in', 'allow tcp 2222 0.0.0.0/0 any 10.0.0.5 in'),
    true,
  ],
  ['a rule for the client', ufw(anyone, 'allow any any 0.0.0.0/0 any 10.0.0.5 in'), false],
  [
    'an application with several ports',
    ufw(anyone, 'allow tcp 22,2000:3000 0.0.0.0/0 any 0.0.0.0/0 OpenSSH - in'),
    false,
  ],
  ['a default that accepts', { ufw: `${ufw(anyone).ufw}DEFAULT_INPUT_POLICY="ACCEPT"\n` }, false],
  ['the service ssh on another port', firewalld('services: ssh', 'ports: 2000-3000/tcp'), true],
  ['a rich rule for another network', firewalld('ports: 2222/tcp', richRule('10.1.0.0/16', 'accept')), true],
  ['a rich rule for the client', firewalld('ports: 2222/tcp', richRule('10.0.0.5', 'accept')), false],
  ['a zone that accepts', firewalld('target: ACCEPT', 'ports: 2222/tcp'), false],
])('removing the rule for the login, with %s', async (_, outputs, isRefused) => {
  const resource = firewallRuleAbsent('2222/tcp');
  const state = stateOf(resource, outputs);
  expect(resource.diff(state, noPriorChanges).map(({ dependsOn }) => dependsOn !== undefined)).toEqual([isRefused]);
  const scripts: Script[] = [];
  const outcome = await resource.apply(writerTo(scripts), state, noPriorChanges).catch(({ code }) => code);
  expect([outcome, scripts.length]).toEqual(isRefused ? ['Refused', 0] : [undefined, 1]);
});

test('a host without a firewall lacks every rule', async () => {
  const [present, absent] = [firewallRule('80/tcp'), firewallRuleAbsent('80/tcp')];
  expect(absent.diff(stateOf(absent, {}), noPriorChanges)).toEqual([]);
  expect(present.diff(stateOf(present, {}), noPriorChanges)).toEqual([{ path: 'add rule allow' }]);
  await expect(present.apply(writerTo([]), stateOf(present, {}), noPriorChanges)).rejects.toThrow(
    'a firewall is not installed',
  );
});

test('the rules of a round trip read the firewall once', async () => {
  const probes = ['80/tcp', '443/tcp', '53/udp'].map((port) => firewallRule(port).probe.script);
  const sent = [];
  const results = await runBatched(probes, async (scripts) => {
    sent.push(...scripts);
    return scripts.map(() => resultOf('state'));
  });
  expect([sent.length, results.map(({ stdout }) => stdout.toString())]).toEqual([1, ['state', 'state', 'state']]);
});

test.each([
  ['80', {}, 'not a port'],
  ['0/tcp', {}, 'not a port'],
  ['90-80/tcp', {}, 'not a port'],
  ['65536/udp', {}, 'not a port'],
  ['80/tcp', { from: 'example.org' }, "from is 'example.org'"],
  ['80/tcp', { from: '10.0.0.5/24' }, 'has host bits set'],
  ['80/tcp', { action: 'drop' }, 'unknown action'],
  ['80/tcp', { firewall: 'nft' }, 'unknown firewall'],
  ['80/tcp', { zone: '--all' }, 'not the name of a zone'],
])('rejects %s %j', (port, options, message) => {
  // @ts-expect-error JavaScript callers can pass any value.
  expect(() => firewallRule(port, options)).toThrow(message);
});
