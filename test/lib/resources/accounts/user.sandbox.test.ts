import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { secret } from '../../../../lib/core/secret.ts';
import { groupInfo, userInfo } from '../../../../lib/resources/accounts/entries.ts';
import { group, groupAbsent } from '../../../../lib/resources/accounts/group.ts';
import { sha512Crypt } from '../../../../lib/resources/accounts/password.ts';
import { user } from '../../../../lib/resources/accounts/user.ts';
import { userAbsent } from '../../../../lib/resources/accounts/user-absent.ts';
import type { UserOptions } from '../../../../lib/resources/accounts/user-plan.ts';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { shells } from '../../../support/resource-harness.ts';
import { badInput, expectFailure, machine } from '../machine.ts';

const accounts = sh`cat /etc/passwd /etc/group /etc/shadow; find /home /srv -printf '%p %u %m\n'`;
const groupsOfAl = sh`id -Gn al`;
const shadowOfAl = sh`getent shadow al | cut -d : -f 2`;
const withAl = sh`groupadd ga; groupadd gb; useradd -m -u 4100 -G ga al`;
/** Hashes with the crypt(3) of this machine. */
const crypt = (password: string, setting: string): string =>
  execFileSync('perl', ['-e', 'print crypt($ARGV[0], $ARGV[1])', '--', password, setting], { encoding: 'utf8' });

it.each(shells)('creates, reads, changes and removes an account under %s', async (shell) => {
  const host = await machine(shell);
  const options = { uid: 4100, group: 'ga', groups: ['ga', 'adm'], home: '/srv/a b/al', comment: "Al O'Né" };
  const al = user('al', { ...options, shell: '/bin/bash', password: secret('first password') });
  expect(await host.check(al)).toEqual([
    expect.stringContaining('ga (does not exist yet)'),
    'add to group adm',
    'set password (secret)',
  ]);
  expect(await host.read(al.account)).toEqual({ home: '/srv/a b/al', uid: 4100, gid: undefined });
  expect(await host.ensure(group('ga', { gid: 4200 }))).toEqual(['create group gid 4200']);
  await host.ensure(al);
  expect(await host.read(user('al').account)).toEqual({ home: '/srv/a b/al', uid: 4100, gid: 4200 });
  expect(await host.read(userInfo(4100))).toMatchObject({ name: 'al', comment: "Al O'Né", groups: ['ga', 'adm'] });
  await host.sh(sh`rm -r '/srv/a b'`);
  expect(await host.ensure(al)).toEqual(['create /srv/a b/al']);
  expect(await host.sh(sh`stat -c %U:%G '/srv/a b/al' '/srv/a b/al/.profile'`)).toBe('al:ga\nal:ga');
  expect(await host.ensure(userAbsent('al', { removeHome: true }))).toHaveLength(2);
  expect(await host.ensure(groupAbsent('ga'))).toEqual(['remove group (gid 4200)']);
  expect([await host.read(userInfo('al')), await host.read(groupInfo('ga'))]).toEqual([undefined, undefined]);
  expect(await host.sh(sh`ls -A '/srv/a b'`)).toBe('');
});

it.each<[string, AnyResource, readonly string[], Script, string]>([
  ['adds groups', user('al', { groups: ['gb'] }), ['add to group gb'], groupsOfAl, 'al ga gb'],
  [
    'sets exact groups',
    user('al', { groups: ['gb'], exactGroups: true }),
    ['add to group gb', 'remove from group ga'],
    groupsOfAl,
    'al gb',
  ],
  ['removes all groups', user('al', { groups: [], exactGroups: true }), ['remove from group ga'], groupsOfAl, 'al'],
  [
    'ignores the primary group among the groups',
    user('al', { groups: ['al', 'ga'], exactGroups: true }),
    [],
    groupsOfAl,
    'al ga',
  ],
  [
    'takes groups by id',
    user('al', { group: 4, groups: [0] }),
    ['group al 4', 'add to group root'],
    groupsOfAl,
    'adm root ga',
  ],
  [
    'matches whole names',
    user('a', { createHome: false, groups: ['ga'] }),
    ['create user', 'add to group ga'],
    sh`id -Gn a; ls /home`,
    'a ga\nal',
  ],
  ['uses an existing group of the same name', user('gb'), ['create user group gb'], sh`id -gn gb`, 'gb'],
  ['changes the uid', user('al', { uid: 4101 }), ['uid 4100 4101'], sh`stat -c %u /home/al`, '4101'],
  [
    'moves the home',
    user('al', { home: '/srv/x/al', moveHome: true }),
    ['home /home/al /srv/x/al', 'move the contents of /home/al'],
    sh`ls /home /srv/x`,
    '/home:\n\n/srv/x:\nal',
  ],
  [
    'leaves the old home',
    user('al', { home: '/srv/al/' }),
    ['home /home/al /srv/al', 'create /srv/al if it is missing'],
    sh`ls /home; stat -c %U /srv/al`,
    'al\nal',
  ],
  [
    'creates no home for a user of a package',
    user('list', { comment: '' }),
    ['comment Mailing List Manager'],
    sh`ls -d /var/list 2>/dev/null || echo none`,
    'none',
  ],
  [
    'creates a system user',
    user('svc', { system: true, home: '/nonexistent' }),
    ['create system user home /nonexistent'],
    sh`echo $(($(id -u svc) < 1000))`,
    '1',
  ],
  [
    'keeps the home of a removed user',
    userAbsent('al'),
    ['remove user (uid 4100)', 'remove group (gid 4100)', 'close /home/al (root, 0700)'],
    sh`ls /home`,
    'al',
  ],
  ['changes a gid', group('adm', { gid: 4300 }), ['gid 4 4300'], sh`getent group 4300 | cut -d : -f 1`, 'adm'],
  [
    'creates a system group',
    group('gs', { system: true }),
    ['create group'],
    sh`echo $(($(getent group gs | cut -d : -f 3) < 1000))`,
    '1',
  ],
])('%s', async (_, resource, changes, observe, expected) => {
  const host = await machine();
  await host.sh(withAl);
  expect(await host.ensure(resource)).toEqual(changes);
  expect(await host.sh(observe)).toBe(expected);
});

const linkedHome = sh`mkdir /srv/secret; ln -s /srv/secret /home/al/link; chown -h al /home/al/link`;

it.each<[string, AnyResource, string, Script?]>([
  ['a missing group', user('al', { shell: '/bin/bash', groups: ['none'] }), 'CommandFailed'],
  ['a missing group of a new user', user('bo', { group: 'none' }), 'CommandFailed'],
  ['a uid in use', user('bo', { uid: 4100 }), 'CommandFailed'],
  ['a gid in use', group('gc', { gid: 4 }), 'CommandFailed'],
  ['removing a primary group', groupAbsent('al'), 'CommandFailed'],
  ['a move onto a directory', user('al', { home: '/srv', moveHome: true }), 'CommandFailed'],
  ["a home behind a user's link", user('bo', { home: '/home/al/link/bo' }), 'CommandFailed', linkedHome],
  ['removing the login user', userAbsent('al'), 'Refused'],
  ["taking the login user's shell", user('al', { shell: '/usr/sbin/nologin' }), 'Refused'],
  ["taking the login user's sudo", user('al', { groups: [], exactGroups: true }), 'Refused', sh`usermod -aG sudo al`],
])('changes nothing for %s', async (_, resource, code, prepare = sh`:`) => {
  const host = await machine();
  await host.sh(sh`${withAl}; ${prepare}`);
  await expectFailure(host, resource, code, accounts, code === 'Refused' ? { KONVERGE_LOGIN_USER: 'al' } : {});
});

describe('passwords', () => {
  const password = secret('correct horse');
  const [right, wrong] = [crypt('correct horse', '$6$rounds=1000$salt$'), crypt('other', '$6$salt$')];

  it.each<[string, UserOptions, readonly string[], string | RegExp]>([
    [right, { password }, [], right],
    [`!${right}`, { password, locked: true }, [], `!${right}`],
    [right, { locked: true }, ['lock password'], `!${right}`],
    [`!!${right}`, { password, locked: false }, ['unlock password'], right],
    ['!', { locked: false }, [], '!'],
    ['!', { passwordHash: secret(right) }, ['set password (secret)'], right],
    [`!${wrong}`, { passwordHash: right }, ['set password (secret)'], `!${right}`],
    [wrong, { passwordHash: '*', locked: true }, ['set password (secret)', 'lock password'], '!*'],
    [wrong, { password, keepPassword: true }, [], wrong],
    ['*', { password, keepPassword: true }, ['set password (secret)'], /^\$6\$/],
    ['$y$j9T$abc$def', { password }, ['set password (secret)'], /^\$6\$/],
  ])('case %#', async (stored, options, changes, expected) => {
    const host = await machine();
    await host.sh(sh`useradd -m -p ${stored} al`);
    expect(await host.ensure(user('al', options))).toEqual(changes);
    const field = await host.sh(shadowOfAl);
    expect(field).toBe(typeof expected === 'string' ? expected : crypt('correct horse', field));
  });

  it.each([0, 1, 63, 64, 65, 200])('hashes %i characters as crypt(3) does', (length) => {
    const text = 'pä:$s'.repeat(length).slice(0, length);
    const setting = `$6$rounds=1001$${'abcdefghijklmnop'.slice(0, 1 + (length % 16))}$`;
    expect(sha512Crypt(text, setting)).toBe(crypt(text, setting));
  });

  it('keeps passwords out of the probe and the digest', () => {
    const [a, b] = [user('al', { password }), user('al', { passwordHash: wrong })];
    expect(a.probe.script.text).toBe(b.probe.script.text);
    expect(a.evidence).toEqual(b.evidence);
  });
});

it.each<() => unknown>([
  ...['', '-a', '123', 'a b', 'a:b', '..', 'a'.repeat(33), 'undefined'].map((name) => () => user(name)),
  ...[
    { uid: -1 },
    { groups: ['a,b'] },
    { group: 1.5 },
    { home: 'al' },
    { shell: 'bash' },
    { comment: 'a:b' },
    { comment: 'a\nroot' },
    { exactGroups: true },
    { password: secret('') },
    { password: secret('a\nroot:b') },
    { passwordHash: 'clear text' },
    { password: secret('a'), passwordHash: '*' },
  ].map((options) => () => user('al', options)),
  () => group('ga', { gid: 2 ** 32 }),
  () => userAbsent('root'),
  () => groupAbsent('root'),
])('refuses bad input %#', (make) => {
  expect(make).toThrow(badInput);
});

it('sets and removes the limits of password ageing', async () => {
  const host = await machine();
  const limits = sh`getent shadow al | cut -d : -f 5-7`;
  await host.ensure(user('al', { ageing: { max: 90, warn: null } }));
  expect(await host.sh(limits)).toBe('90::');
  expect(await host.ensure(user('al', { ageing: { warn: null, max: null, inactive: 0 } }))).toEqual([
    'password max days 90 none',
    'password inactive days none 0',
  ]);
  expect(await host.sh(limits)).toBe('::0');
  expect(() => user('al', { ageing: { max: -1 } })).toThrow(badInput);
});

it('sets and removes the minimum password age', async () => {
  const host = await machine();
  const limits = sh`getent shadow al | cut -d : -f 4-5`;
  await host.ensure(user('al', { ageing: { min: 1, max: 90 } }));
  expect(await host.sh(limits)).toBe('1:90');
  expect(await host.ensure(user('al', { ageing: { min: null } }))).toEqual(['password min days 1 none']);
  expect(await host.sh(limits)).toBe(':90');
});

it('names ageing.min if chage lacks it, as that of shadow 4.20 does', async () => {
  const host = await machine();
  await host.stub('chage', '[ "$1" != -m ] || exit 2; /usr/bin/chage "$@" | grep -v -e --mindays');
  await expect(host.ensure(user('al', { ageing: { min: 1 } }))).rejects.toMatchObject({
    details: { fix: 'remove ageing.min for this host' },
  });
});
