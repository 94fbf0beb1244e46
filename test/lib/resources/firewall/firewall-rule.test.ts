import { expect, test } from 'vitest';
import { runBatched } from '../../../../lib/connection/host-session.ts';
import {
  type FirewallRuleOptions,
  firewallRule,
  firewallRuleAbsent,
  type Script,
  type Writer,
} from '../../../../lib/index.ts';
import { notesOf } from '../../../../lib/resources/note-ids.ts';
import { subjectsOf } from '../../../../lib/resources/subjects/declared.ts';
import { presenceProbe } from '../../../../lib/resources/subjects/removal.ts';
import { formatSections } from '../../../../lib/script/sections.ts';
import { noPriorChanges } from '../../../support/resource-harness.ts';

const connection = '10.0.0.5 50000 10.0.0.1 2222';
const stateOf = (resource: ReturnType<typeof firewallRule>, outputs: Record<string, string>, login = connection) =>
  resource.probe.parse(Buffer.from(formatSections({ login: `${login}\n`, ...outputs })));

const anyone = 'allow tcp 2222 0.0.0.0/0 any 0.0.0.0/0 in';
const ufw = (...tuples: string[]) => ({ ufw: `active\n${tuples.map((tuple) => `### tuple ### ${tuple}\n`).join('')}` });
const services = `/usr/lib/firewalld/services/ssh.xml:<port protocol="tcp" port="22"/>
/usr/lib/firewalld/services/shop.xml:<port protocol="tcp" port="81"/>
/etc/firewalld/services/shop.xml:<port port="80" protocol="tcp"/>
/etc/firewalld/services/all.xml:<include service="shop"/>`;
const firewalld = (...rows: string[]) => ({
  firewalld: `public\n${services}\n[permanent]\npublic (default)\n  ${rows.join('\n  ')}\n\nwork\n  ports: 2222/tcp\n`,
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

const running = (zones: string) => ({
  firewalld: `public\ndefault via 10.0.0.1 dev eth0\n${services}\n[runtime]\n${zones}\n[permanent]\n${zones}\n`,
});
const dropping = 'rule port port="80" protocol="tcp" drop';
const [allow, deny, absent] = [
  firewallRule('80/tcp'),
  firewallRule('80/tcp', { action: 'deny' }),
  firewallRuleAbsent('80/tcp'),
];
const vpn = 'allow any any 0.0.0.0/0 any 0.0.0.0/0 in_wg0';
const tuple = (action: string, from = '0.0.0.0/0') => `${action} tcp 80 0.0.0.0/0 any ${from} in`;

test.each([
  ['a rule for fewer sources', absent, ufw(tuple('allow', '10.0.0.5')), undefined],
  ['a default that accepts', absent, { ufw: 'active\nDEFAULT_INPUT_POLICY="ACCEPT"\n' }, 'default policy still'],
  ['a block of one source', allow, ufw(tuple('deny', '10.0.0.5'), tuple('allow')), undefined],
  [
    'an earlier block',
    allow,
    ufw('deny any any 0.0.0.0/0 any 10.0.0.0/8 in', tuple('allow')),
    'comes first, and drops',
  ],
  ['an exception for an interface', deny, ufw(vpn, tuple('deny')), 'on wg0 from any to any` comes first'],
  ['an exception for a source', deny, ufw(tuple('allow', '10.0.0.5'), tuple('deny')), 'comes first, and admits'],
  ['a closed exception', deny, ufw(tuple('deny'), vpn), 'overrides the ufw rule `allow in on wg0'],
  ['a later block', allow, ufw(tuple('allow'), tuple('deny', '10.0.0.5')), undefined],
  ['a rule without effect', deny, ufw(tuple('deny'), tuple('allow', '10.0.0.5')), 'overrides the ufw rule'],
  ['no IPv6', firewallRule('80/tcp', { from: '::/0' }), ufw('allow tcp 80 ::/0 any ::/0 in'), 'not filter IPv6'],
  ['a replaced service', firewallRuleAbsent('81/tcp'), running('public\n  services: shop'), undefined],
  [
    'a rule with a priority',
    deny,
    running(`public\n  ${dropping}\n  rule priority="-1" source ipset="staff" accept`),
    'ipset="staff" accept` of zone public comes first',
  ],
  [
    'a trusted source',
    deny,
    running(`public\n  ${dropping}\ntrusted\n  target: ACCEPT\n  sources: 10.0.0.0/8 ipset:staff`),
    'of zone trusted, which has the source 10.0.0.0/8, comes first',
  ],
  ['an interface in another zone', allow, running('public\n  ports: 80/tcp\ndmz\n  interfaces: eth0'), 'eth0 is in'],
  ['an unused zone', firewallRule('80/tcp', { zone: 'dmz' }), running('dmz\n  ports: 80/tcp'), 'has no interface'],
])('the note about %s', (_, resource, outputs, note) => {
  const state = stateOf(resource, outputs);
  expect(resource.diff(state, noPriorChanges)).toEqual([]);
  expect(resource.probe.faults?.(state)).toEqual([]);
  expect(resource.probe.notes?.(state)).toEqual([note ?? []].flat().map((text) => expect.stringContaining(text)));
});

const published = (condition = '') => ({
  published: `iptables -A DOCKER ${condition}! -i docker0 -p tcp -m tcp --dport 80 -j DNAT --to-destination 172.17.0.2:80\n`,
  docker: 'rules\n',
});
const inactive = (...tuples: string[]) => ({ ufw: `in${ufw(...tuples).ufw}` });
const limited = firewallRule('80/tcp', { limit: true });
const range = (action: string) => tuple(action).replace('80', '70:90');

test.each([
  ['a range', absent, ufw(range('allow')), 'port 70:90 proto tcp` still admits'],
  ['an application', absent, ufw('allow tcp 80 0.0.0.0/0 any 0.0.0.0/0 My%20Shop - in'), "to any app 'My Shop'`"],
  ['an included service', absent, running('public\n  services: all'), 'the service all of zone public'],
  ['a rich rule with a service', absent, running('public\n  rule service name="shop" accept'), 'the rich rule'],
  ['a whole protocol', absent, running('public\n  protocols: tcp'), 'the protocol tcp'],
  ['an exception below a wide rule', deny, ufw(vpn.replace('_wg0', ''), vpn, tuple('deny')), 'comes first'],
  ['a block of a range', allow, ufw(range('deny'), tuple('allow')), 'comes first, and drops'],
  ['a range before a limit', limited, ufw(range('allow'), tuple('limit')), 'without a rate limit'],
  ['a published port', deny, { ...ufw(tuple('deny')), ...published() }, "Docker's published port 80"],
  ['a block while ufw is off', deny, inactive(tuple('deny')), 'ufw is not active'],
  ['a limit while ufw is off', limited, inactive(tuple('limit')), 'ufw is not active'],
])('the fault about %s', (_, resource, outputs, text) => {
  const state = stateOf(resource, outputs);
  expect([resource.diff(state, noPriorChanges), resource.probe.notes?.(state)]).toEqual([[], []]);
  expect(resource.probe.faults?.(state)).toMatchObject([{ message: expect.stringContaining(text) }]);
});

test.each([
  ['an allowing rule while ufw is off', allow, inactive(tuple('allow'))],
  ['the end of a ban', firewallRuleAbsent('80/tcp', { from: '10.0.0.6' }), ufw(tuple('allow'))],
  ['another way to block', deny, ufw(range('reject'), tuple('deny'))],
  ['a port that is published on one address', deny, { ...ufw(tuple('deny')), ...published('-d 10.8.0.1/32 ') }],
  ['a published port with a filter', deny, { ...ufw(tuple('deny')), ...published(), docker: 'rules\nfiltered\n' }],
  ['a published port without a rule', absent, { ...ufw(), ...published() }],
])('%s is only a note', (_, resource, outputs) => {
  const state = stateOf(resource, outputs);
  expect([resource.probe.faults?.(state), resource.probe.notes?.(state).length]).toEqual([[], 1]);
});

test.each([
  [firewallRule('70-90/tcp'), true],
  [firewallRuleAbsent('70-90/tcp'), false],
  [firewallRule('70-90/tcp', { from: '10.0.0.5' }), false],
])('a range that keeps a port open is intended only if the run declares it: %#', ({ manages }, isIntended) => {
  const [found] = absent.probe.faults?.(stateOf(absent, ufw(range('allow')))) ?? [];
  expect(found?.isIntended?.({ has: () => false, valueOf: (setting) => manages?.[setting] })).toBe(isIntended);
});

test.each([
  [undefined, []],
  [true, []],
  [false, ['replace ufw rule limit with allow, without its rate limit']],
])("with limit: %s, ufw's rate limit gets the changes %j", (limit, expected) => {
  const resource = firewallRule('80/tcp', { limit });
  const changes = resource.diff(stateOf(resource, ufw(tuple('limit'))), noPriorChanges);
  expect(changes.map(({ path }) => path)).toEqual(expected);
});

test.each([
  ['one IP family', 'rule family="ipv4" port port="80" protocol="tcp" drop'],
  ['a rate', `${dropping} limit value="1/m"`],
  ['a later priority', 'rule priority="5" port port="80" protocol="tcp" drop'],
])('a rich rule with %s does not replace the declared one, but is removed with it', (_, rule) => {
  const listChanges = (resource: typeof deny) => resource.diff(stateOf(resource, firewalld(rule)), noPriorChanges);
  expect(listChanges(deny)).toEqual([{ path: 'add rule deny in zone public (permanent)' }]);
  expect(listChanges(absent)).toEqual([{ path: 'remove rule deny in zone public (permanent)' }]);
});

test('a host without a firewall lacks every rule', async () => {
  expect(absent.diff(stateOf(absent, {}), noPriorChanges)).toEqual([]);
  expect(allow.diff(stateOf(allow, {}), noPriorChanges)).toEqual([{ path: 'add rule allow' }]);
  await expect(allow.apply(writerTo([]), stateOf(allow, {}), noPriorChanges)).rejects.toThrow(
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

const wide = 'allow any 80 0.0.0.0/0 any 0.0.0.0/0 in';
const application = 'allow tcp 80 0.0.0.0/0 any 0.0.0.0/0 Shop - in';

test.each([
  ['an exception, then a wide rule', [`${wide}_wg0`, wide], 1],
  ['a wide rule, then an exception', [wide, `${wide}_wg0`], 0],
  ['a block before the wide rule', [`${wide}_wg0`, 'deny any any 0.0.0.0/0 any 0.0.0.0/0 in', wide], 0],
  ['a position that ufw rejects', [`${application}_wg0`, `${application}_wg0`.replace('tcp', 'udp'), wide], 0],
  ['two rules that ufw does not separate', [`${application}_wg0`, application], 0],
])('a ban below %s', (_, above, moves) => {
  const ban = firewallRule('80/tcp', { action: 'deny', from: '203.0.113.0/24' });
  const state = stateOf(ban, ufw(...above, tuple('deny', '203.0.113.0/24')));
  expect(ban.diff(state, { changed: () => false })).toHaveLength(moves);
});

const office = 'allow tcp 2222 0.0.0.0/0 any 10.0.0.0/24 in';
test.each([
  ['an earlier rule for any source', ufw(anyone, office), 1],
  ['a later range for any source', ufw(office, anyone.replace('2222', '2000:3000')), 1],
  ['an open port of the zone', firewalld('ports: 2222/tcp', richRule('10.0.0.0/24', 'accept')), 1],
  ['a rule for another network', ufw(office, office.replace('/24', '/8')), 0],
  ['a rule for one interface', ufw(office, `${anyone}_wg0`), 0],
  ['a rule for another port', ufw(office, anyone.replace('2222', '80')), 0],
  ['a rule that is never reached', ufw(office, anyone.replace('allow', 'deny'), anyone.replace('2222', 'any')), 0],
])('notes whether `from` has an effect beside %s', (_, outputs, count) => {
  const resource = firewallRule('2222/tcp', { from: '10.0.0.0/24' });
  const notes = resource.probe.notes?.(stateOf(resource, outputs));
  expect(notes?.filter((text) => text.includes('admits every source'))).toHaveLength(count);
});

test.each<[string, FirewallRuleOptions, Record<string, string>]>([
  ['present', { from: '10.0.0.0/24' }, ufw(anyone, office)],
  ['absent', { from: '10.0.0.0/24' }, ufw(office)],
  ['absent', { zone: 'work' }, ufw(anyone)],
  ['absent', { zone: 'public' }, firewalld('ports: 2222/tcp')],
  ['present', { zone: 'work' }, firewalld('ports: 2222/tcp')],
  ['unknown', { zone: 'work' }, { login: '' }],
])('the former rule is %s after it has gained %j', (state, options, outputs) => {
  const output = Buffer.from(formatSections({ login: `${connection}\n`, ...outputs }));
  const declared = subjectsOf(firewallRule('2222/tcp', options));
  const [{ fault, ...presence }] = subjectsOf(firewallRule('2222/tcp')).map((subject) =>
    presenceProbe(subject, declared)?.parse(output),
  );
  expect(presence).toEqual({
    state,
    ...(state === 'present' && { caution: 'it applies to the SSH connection of this run' }),
  });
  expect(fault?.id).toBe(state === 'present' && options.from ? 'firewall-wider-rule' : undefined);
});

test('a public port with a further rule for one network is no fault', () => {
  const rules = [firewallRule('2222/tcp'), firewallRule('2222/tcp', { from: '10.0.0.0/24' })];
  expect(rules.map((rule) => rule.probe.faults?.(stateOf(rule, ufw(anyone, office))))).toEqual([[], []]);
});

test.each([
  ['a wider network', { from: '10.0.0.0/8' }, ufw(office.replace('/24', '/8'), office), true],
  ['another network', { from: '10.1.0.0/24' }, ufw(office.replace('10.0', '10.1'), office), false],
  ['a rule that blocks', {}, ufw(office, anyone.replace('allow', 'deny')), false],
  ['a rule beside a ban', {}, ufw(office.replace('allow', 'deny'), anyone), false],
  ['a rule of an inactive ufw', {}, inactive(anyone, office), false],
])('whether a leftover for %s is a fault', (_, options, outputs, isFault) => {
  const declared = subjectsOf(firewallRule('2222/tcp', { from: '10.0.0.0/24' }));
  const [subject] = subjectsOf(firewallRule('2222/tcp', options));
  const presence = presenceProbe(subject, declared)?.parse(Buffer.from(formatSections({ login: '\n', ...outputs })));
  expect([presence?.state, presence?.fault !== undefined]).toEqual(['present', isFault]);
});

test.each([
  [{ limit: true }, 'limit'],
  [{}, 'allow'],
  [{ limit: false }, 'allow'],
  [{ action: 'deny', limit: true }, 'deny'],
  [{ action: 'reject', limit: true }, 'reject'],
] as const)('%j adds a rule to %s, without a note', (options, action) => {
  const resource = firewallRule('80/tcp', options);
  expect(resource.manages).toEqual({ 'firewall 80/tcp': action });
  const state = stateOf(resource, ufw(`${action} tcp 80 0.0.0.0/0 any 0.0.0.0/0 in`));
  expect(notesOf(resource.probe, state)).toEqual([]);
});

test.each(['true', '6/min', 6, 0, null])('the limit %j is bad input', (limit) => {
  expect(() => firewallRule('22/tcp', { limit })).toThrow(
    expect.objectContaining({ code: 'BadInput', message: 'firewallRule 22/tcp: limit is not a boolean' }),
  );
});

test("the action 'limit' is refused with the option's name", () => {
  expect(() => firewallRule('22/tcp', { action: 'limit' })).toThrow(
    expect.objectContaining({ details: expect.objectContaining({ fix: expect.stringContaining('limit: true') }) }),
  );
});

test('firewalld refuses a rate limit', () => {
  expect(() => firewallRule('22/tcp', { limit: true, firewall: 'firewalld' })).toThrow('has no rate limit');
  const resource = firewallRule('22/tcp', { limit: true });
  expect(resource.refuse?.(stateOf(resource, firewalld()))?.message).toContain('has no rate limit');
});

test.each([
  ['rule service name="ssh" accept limit value="3/m"', { limit: false }, true],
  ['rule port port="22" protocol="tcp" accept limit value="3/m"', { limit: false }, true],
  ['rule port port="22" protocol="tcp" accept limit value="3/m"', { from: '10.0.0.5' }, false],
  ['rule port port="23" protocol="tcp" accept limit value="3/m"', {}, false],
  ['rule service name="ssh" log limit value="3/m" accept', {}, false],
])('beside `%s`, opening port 22 with %j ends a rate limit: %s', (text, options, endsLimit) => {
  const resource = firewallRule('22/tcp', options);
  const changes = resource.diff(stateOf(resource, firewalld(text)), noPriorChanges);
  expect(changes.map(({ path }) => path.includes('without its rate limit'))).toEqual([endsLimit]);
});

test("without `limit`, firewalld's rate limit stays, or the rule is refused", async () => {
  const outputs = firewalld('rule service name="ssh" accept limit value="3/m"');
  const explain = (resource: typeof deny) =>
    resource.explain?.(writerTo([]), resource.diff(stateOf(resource, outputs), noPriorChanges));
  expect(await explain(firewallRule('22/tcp'))).toEqual([]);
  await expect(explain(firewallRule('20-30/tcp'))).rejects.toThrow('[firewall-limit-removed]');
  expect(await explain(firewallRule('20-30/tcp', { limit: false }))).toHaveLength(1);
});
