import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import * as k from '../../../entries/konverge.ts';
import { fakeHosts, type HostState, host, plannedContent, planRole } from '../../../entries/testing.ts';
import { type AnyResource, type Probe, secret, sh, tasks } from '../../../lib/index.ts';
import { publicKey } from '../../support/public-key.ts';

const hosts = [host('a', '192.0.2.1'), host('b', '192.0.2.2')];
const ensuring = (...resources: k.Ensurable[]): k.Step =>
  tasks('test', async ({ ensure }) => {
    await ensure(resources);
  });
const changed = async (state: HostState, ...resources: k.Ensurable[]): Promise<readonly string[]> =>
  (await fakeHosts({ hosts, state }).run(ensuring(...resources), 'a')).appliedChanges.map(({ name }) => name);

const key = publicKey('a');
const source = { urls: ['https://example.com/x'], sha256: 'a'.repeat(64) };
const run = sh`true`;
const ada = { owner: 'ada', group: 'ada' };
const repo = k.packageRepo('r', {
  deb: {
    uri: 'https://example.com/deb',
    suite: 'stable',
    components: ['main'],
    key: { url: 'https://example.com/key' },
  },
  rpm: { baseurl: 'https://example.com/rpm', key: { url: 'https://example.com/key' } },
});

const ownFiles = Object.fromEntries(
  readdirSync(import.meta.dirname).map((name) => [
    `/srv/t/${name}`,
    readFileSync(`${import.meta.dirname}/${name}`, 'utf8'),
  ]),
);

/** Each resource, and a host on which it has nothing to do. */
const cases: readonly (readonly [AnyResource, HostState])[] = [
  [k.pkg(['nginx', 'curl']), { packages: ['nginx', 'curl'] }],
  [k.pkg('nginx', { version: '1.22.1' }), { family: 'rhel', packages: { nginx: '1.22.1-9' } }],
  [
    k.file('/etc/x', { content: 'é\n', mode: 0o600, ...ada }),
    { files: { '/etc/x': { content: 'é\n', mode: 0o600, ...ada } } },
  ],
  [
    k.file('/etc/x', { content: secret('hunter-two'), owner: '70', mode: 0o600 }),
    { files: { '/etc/x': { content: 'hunter-two', owner: '70', mode: 0o600 } } },
  ],
  [k.directory('/srv/x'), { files: { '/srv/x': { symlink: 'y' }, '/srv/y/z': '' } }],
  [k.symlink('/etc/l', '/x'), { files: { '/etc/l': { symlink: '/x' } } }],
  [k.download('/opt/x', source), { files: { '/opt/x': { sha256: source.sha256 } } }],
  [k.archive('/opt', { ...source, name: 'x', members: { x: 'x' } }), { files: { '/opt/x': { mode: 0o755 } } }],
  [
    k.service('nginx', { enabled: true, running: true }),
    { units: { 'nginx.service': { enabled: true, running: true } } },
  ],
  [k.service('x.service', { masked: true }), { units: { x: { masked: true } } }],
  [k.unit('x.service', { content: '[Unit]\n' }), { files: { '/etc/systemd/system/x.service': '[Unit]\n' } }],
  [k.sysctls('9.conf', { 'vm.swappiness': 1 }), { files: { '/etc/sysctl.d/9.conf': 'vm.swappiness = 1\n' } }],
  [k.kernelModule('overlay', { persist: 'x' }), { files: { '/etc/modules-load.d/x.conf': 'overlay\n' } }],
  [k.tree('/srv/t', { from: import.meta.dirname }), { files: ownFiles }],
  [
    k.envFile('/etc/x', { A: 'b c' }, { reader: 'systemd', mode: 0o644 }),
    { files: { '/etc/x': '# Managed by konverge. Manual changes are overwritten.\nA="b c"\n' } },
  ],
  [k.commandOnce('migrate', { run: k.sh`migrate`, once: '001' }), { checks: { migrate: true } }],
  [k.ini('/etc/x', { section: 's', values: { a: 1 }, create: true }), { files: { '/etc/x': '[s]\na = 1\n' } }],
  [k.hostname('web'), { files: { '/etc/hostname': 'web\n' } }],
  [k.timezone('Etc/UTC'), { files: { '/etc/localtime': { symlink: '/usr/share/zoneinfo/Etc/UTC' } } }],
  [k.group('ops', { gid: 7 }), { groups: { ops: { gid: 7 } } }],
  [k.user('ada', { groups: ['sudo'], locked: true }), { users: { ada: { groups: ['sudo'] } } }],
  [
    k.authorizedKeys('root', [key]),
    {
      files: {
        '/root/.ssh': { directory: true, mode: 0o700 },
        '/root/.ssh/authorized_keys': { content: key, mode: 0o600 },
      },
    },
  ],
  [k.mount('/m', { source: 'x', type: 'tmpfs', options: ['ro'] }), { files: { '/etc/fstab': 'x /m tmpfs ro\n' } }],
  [k.command('init', { run, unless: run }), { checks: { init: true } }],
];

it.each(cases.map(([resource, state]) => [`${resource.kind} ${resource.id}`, resource, state] as const))(
  '%s changes a bare host, and not one that has it',
  async (title, resource, state) => {
    expect(await changed({ family: state.family ?? 'debian' }, resource)).toEqual([title]);
    expect(await changed(state, resource)).toEqual([]);
  },
);

it.each<[AnyResource, HostState]>([
  [k.pkgAbsent('telnet'), { packages: ['telnet'] }],
  [k.absent('/etc/x'), { files: { '/etc/x': '' } }],
  [k.edit('/etc/x', { name: 'n', each: () => 'b' }), { files: { '/etc/x': 'a\n' } }],
  [k.attributes('/etc/x', { mode: 0o600, ifExists: true, recursive: true }), { files: { '/etc/x': '' } }],
  [k.fetch('/etc/x', { to: '/nonexistent/x', ifExists: true }), { files: { '/etc/x': '' } }],
  [k.userAbsent('ada'), { users: { ada: {} } }],
  [k.groupAbsent('ops'), { groups: { ops: {} } }],
  [k.cronJobAbsent('job'), { files: { '/etc/cron.d/job': '' } }],
  [k.swapOff(), { files: { '/etc/fstab': '/swap none swap sw\n' } }],
  [k.reboot(), { files: { '/run/reboot-required': '' } }],
])('resource %# acts only on a host that needs it', async (resource, state) => {
  expect(await changed({}, resource)).toEqual([]);
  expect(await changed(state, resource)).toHaveLength(1);
});

it('removes accounts without a note', async () => {
  const fake = fakeHosts({ hosts, state: { users: { ada: {} }, groups: { ops: {} } } });
  expect((await fake.run(ensuring(k.userAbsent('ada'), k.groupAbsent('ops')), 'a')).notes).toEqual([]);
});

it('runs a role whose resources depend on each other, from the same start each time', async () => {
  const conf = k.file('/etc/app.conf', { content: 'a\n' });
  const resources = [
    repo,
    k.pkg('app'),
    k.group('app'),
    k.user('app', { home: '/srv/app' }),
    k.authorizedKeys('app', [key]),
    conf,
    k.unarchive('/opt/app', source),
    k.git('/srv/app/code', { repo: '/srv/origin' }),
    k.timer('job', { run, every: 60 }),
    k.cronJob('job', { run, schedule: '@daily' }),
    k.service('app', { restartOn: [conf] }),
    k.onChange('index', { of: [conf], run }),
    k.reboot({ on: [conf], once: 'x' }),
  ];
  const role = tasks('outer', async ({ use, read, note }) => {
    await use(ensuring(...resources));
    note(
      [
        await read(k.fileContent('/etc/app.conf')),
        await read(k.packageVersion('app')),
        (await read(k.userInfo('app')))?.home,
      ].join(),
    );
  });
  const fake = fakeHosts({ hosts, state: { units: { app: { running: true } } } });
  for (const check of [false, true, false]) {
    const { appliedChanges, notes } = await fake.run(role, 'a', { check });
    expect(appliedChanges.map(({ name }) => name)).toEqual(resources.map(({ kind, id }) => `${kind} ${id}`));
    expect(notes).toEqual([check ? ',,' : 'a\n,1.0-1,/srv/app']);
  }
});

it.each<[Probe<unknown>, unknown]>([
  [k.stat('/srv/l'), expect.objectContaining({ type: 'symlink', target: 'd/x' })],
  [k.stat('/srv/l', { follow: true }), expect.objectContaining({ type: 'file', size: 2, uid: 1001 })],
  [k.stat('/srv/loop', { follow: true }), undefined],
  [k.find('/srv', { type: 'directory' }), [expect.objectContaining({ path: '/srv/d', mode: 0o755 })]],
  [k.find('/', { name: 'x', depth: 3 }), [expect.objectContaining({ path: '/srv/d/x' })]],
  [k.fileContent('/srv/l'), 'é'],
  [k.userInfo(1001), expect.objectContaining({ name: 'ada', groups: ['staff', 'sudo'] })],
  [k.groupInfo('sudo'), expect.objectContaining({ members: ['ada'] })],
])('answers read %#', async (probe, expected) => {
  const files = {
    '/srv/l': { symlink: 'd/x' },
    '/srv/loop': { symlink: 'loop' },
    '/srv/d/x': { content: 'é', owner: 'ada' },
  };
  const state = { files, users: { bo: {}, ada: { group: 'staff', groups: ['sudo'] } } };
  let result: unknown;
  await fakeHosts({ hosts, state }).run(
    tasks('test', async ({ read }) => void (result = await read(probe))),
    'a',
  );
  expect(result).toEqual(expected);
});

it('describes each host, and leaves other probes to `answer`', async () => {
  const role = tasks('test', async ({ read, note, facts }) =>
    note(facts.os.family + (await read({ script: sh`uptime`, parse: String }))),
  );
  const state = (name: string): HostState => ({ family: 'rhel', unreachable: name === 'b' });
  const fake = fakeHosts({ hosts, state, answer: (_, script) => (script === 'uptime' ? ' up' : undefined) });
  expect((await fake.run(role, 'a')).notes).toEqual(['rhel up']);
  await expect(fake.run(role, 'b')).rejects.toMatchObject({ code: 'Unreachable' });
  await expect(fakeHosts({ hosts, state }).run(role, 'a')).rejects.toMatchObject({ code: 'BadInput' });
});

describe('plannedContent', () => {
  const sysctls = k.sysctls('9.conf', { 'vm.swappiness': 1 });
  const timer = k.timer('job', { run, every: 60 });

  it.each<[AnyResource, string, string]>([
    [sysctls, '9.conf', 'vm.swappiness = 1\n'],
    [sysctls, '/etc/sysctl.d/9.conf', 'vm.swappiness = 1\n'],
    [k.kernelModule('overlay', { persist: 'x' }), 'overlay', 'overlay\n'],
    [k.file('/etc/x', { content: secret('hunter-two'), mode: 0o600 }), '/etc/x', 'hunter-two'],
    [k.line('/etc/x', { line: 'a=1' }), '/etc/x', 'a=1\n'],
    [k.hostname('web'), 'web', 'web\n'],
    [timer, 'timer job', 'ExecStart='],
    [timer, '/etc/systemd/system/job.timer', 'OnBootSec=60'],
    [k.cronJob('job', { run, schedule: '@daily' }), 'job', '@daily root true\n'],
    [k.mount('/m', { source: 'x', type: 'tmpfs' }), '/m', 'x /m tmpfs defaults 0 0\n'],
    [k.authorizedKeys('ada', [key]), 'ada', key],
    [repo, 'r', 'baseurl=https://example.com/rpm'],
  ])('finds text %#', async (resource, id, text) => {
    const plan = await planRole(ensuring(k.pkg('job'), resource), { family: 'rhel' });
    expect(plannedContent(plan, id)).toContain(text);
  });

  it('throws if there is no text', async () => {
    const plan = await planRole(ensuring(k.pkg('job')));
    expect(() => plannedContent(plan, 'job')).toThrow('no text');
    expect(() => plannedContent(plan, 'other')).toThrow('pkg job');
  });
});

it.each(['ufw', 'firewalld'])('firewallRule runs on a host that has or gets %s', async (name) => {
  const rule = k.firewallRule('443/tcp');
  expect(await changed({ packages: [name], units: { [name]: { running: true } } }, rule)).toEqual([
    'firewallRule 443/tcp',
  ]);
  expect(await changed({}, k.pkg(name), rule)).toEqual([`pkg ${name}`, 'firewallRule 443/tcp']);
  expect(await changed({ packages: [name] }, k.firewallRuleAbsent('443/tcp'))).toEqual([]);
  await expect(changed({}, rule)).rejects.toThrow('not installed');
});

it.each(['ufw', 'firewalld'])('firewallEnabled runs on a host that gets %s', async (name) => {
  expect(await changed({}, k.pkg(name), k.firewallEnabled())).toEqual([`pkg ${name}`, 'firewallEnabled incoming']);
  await expect(changed({}, k.firewallEnabled())).rejects.toThrow('not installed');
});

it('a drop-in keeps a name that ends in .conf', async () => {
  const dropIn = k.unit('app.service', { dropIn: 'x.conf', content: '[Unit]\n' });
  const { notes } = await fakeHosts({ hosts, state: { units: { app: {} } } }).run(ensuring(dropIn), 'a');
  expect([dropIn.evidence?.paths, notes]).toEqual([['/etc/systemd/system/app.service.d/x.conf.conf'], []]);
});

it('plannedContent says that a plan ends at a call that needs a host', async () => {
  const plan = await planRole(
    tasks('test', async ({ on }) => (await on('a')).ensure(k.file('/etc/x', { content: '' }))),
  );
  expect(() => plannedContent(plan, '/etc/x')).toThrow("ends at the role's first read, on or factsOfAll");
});
