/* evidence
needs: no lab
covers: [lib/resources/accounts, lib/resources/schedule, lib/resources/system]
proves:
  System resources, compared with Ansible's modules: hosts without a cluster
*/

import { expect, test } from 'vitest';
import {
  authorizedKeys,
  authorizedKeysAbsent,
  cronJob,
  cronJobAbsent,
  group,
  groupAbsent,
  mount,
  mountAbsent,
  user,
  userAbsent,
} from '../../lib/index.ts';
import type { AnyResource } from '../../lib/resources/contract.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { type Machine, machine } from '../lib/resources/machine.ts';
import { installAnsibleWithCollections } from '../support/ansible.ts';
import { publicKey } from '../support/public-key.ts';
import { runOn } from '../support/resource-harness.ts';

// Runs the same cases through Ansible's modules and ours, each in its own sandbox, and compares the state.
// Each difference is listed in docs/reference/system-resources.md.

const ansibleFolder = installAnsibleWithCollections();

interface Case {
  readonly title: string;
  readonly before?: Script;
  readonly module: string;
  readonly args: object;
  readonly ours: AnyResource;
  /** The lines of the state that only Ansible leaves, and those that only we leave. */
  readonly differences?: readonly [readonly string[], readonly string[]];
}

const [a, b, c] = [`${publicKey('a')} a`, `${publicKey('b')} b`, `${publicKey('c')} c`];
const [hash, otherHash] = ['$6$salt$hash', '$6$salt$other'];
const keysFile = '/home/al/.ssh/authorized_keys';
const withKeys = (...rows: string[]): Script =>
  sh`install -d -o al -g al -m 700 /home/al/.ssh; printf '%s\n' ${rows} >${keysFile}; chown al: ${keysFile}; chmod 600 ${keysFile}`;
const withMount = sh`mkdir /srv/m; echo 'tmpfs /srv/m tmpfs size=1m,noexec 0 0' >>/etc/fstab; mount /srv/m`;
const [keyModule, mountModule] = ['ansible.posix.authorized_key', 'ansible.posix.mount'];
const tmpfs = { source: 'tmpfs', type: 'tmpfs' };
const tmpfsArgs = { path: '/srv/m', src: 'tmpfs', fstype: 'tmpfs' };
const job = { name: 'job', cron_file: 'job', user: 'al' };
const cronPath = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

const userCase = (title: string, args: object, ours: AnyResource, rest: Partial<Case> = {}): Case => ({
  title: `user: ${title}`,
  module: 'user',
  args: { name: ours.id, ...args },
  ours,
  ...rest,
});
const groupCase = (title: string, args: object, ours: AnyResource): Case => ({
  title: `group: ${title}`,
  module: 'group',
  args: { name: ours.id, ...args },
  ours,
});
const keysCase = (title: string, args: object, ours: AnyResource, rest: Partial<Case> = {}): Case => ({
  title: `authorizedKeys: ${title}`,
  module: keyModule,
  args: { user: 'al', ...args },
  ours,
  ...rest,
});
const mountCase = (title: string, args: object, ours: AnyResource, rest: Partial<Case> = {}): Case => ({
  title: `mount: ${title}`,
  module: mountModule,
  args: { ...tmpfsArgs, state: 'mounted', ...args },
  ours,
  ...rest,
});
const cronCase = (title: string, args: object, ours: AnyResource, rest: Partial<Case> = {}): Case => ({
  title: `cronJob: ${title}`,
  module: 'cron',
  args: { ...job, ...args },
  ours,
  ...rest,
});

const full = { uid: 4200, group: 'ga', groups: ['ga', 'gb'], shell: '/bin/bash', comment: 'Bo B', home: '/srv/bo' };

const cases: readonly Case[] = [
  userCase('defaults', {}, user('bo')),
  userCase('all fields', { ...full, password: hash }, user('bo', { ...full, passwordHash: hash })),
  userCase('a system user', { system: true, create_home: false }, user('bo', { system: true, createHome: false })),
  userCase('added groups', { groups: ['gb'], append: true }, user('al', { groups: ['gb'] })),
  userCase('exact groups', { groups: ['gb'] }, user('al', { groups: ['gb'], exactGroups: true })),
  userCase(
    'new ids and a moved home',
    { uid: 4300, group: 'gb', home: '/srv/al', move_home: true },
    user('al', { uid: 4300, group: 'gb', home: '/srv/al', moveHome: true }),
  ),
  userCase('a missing home', {}, user('al'), { before: sh`rm -r /home/al` }),
  userCase(
    'a password with a lock',
    { password: otherHash, password_lock: true },
    user('al', { passwordHash: otherHash, locked: true }),
  ),
  userCase('unlocking', { password_lock: false }, user('al', { locked: false }), { before: sh`usermod -L al` }),
  userCase('removal', { state: 'absent' }, userAbsent('al'), {
    differences: [['/home/al 4100:4100 755'], ['/home/al root:root 700']],
  }),
  userCase('removal with the home', { state: 'absent', remove: true }, userAbsent('al', { removeHome: true })),
  userCase('a new password keeps the lock', { password: otherHash }, user('al', { passwordHash: otherHash }), {
    before: sh`usermod -L al`,
    differences: [[`password al:${otherHash}`], [`password al:!${otherHash}`]],
  }),
  userCase(
    'a group of the same name becomes the primary group',
    { uid: 4200, create_home: false },
    user('gb', { uid: 4200, createHome: false }),
    {
      differences: [
        ['gb:x:4200:100::/home/gb:/bin/sh', 'gb : users'],
        ['gb:x:4200:4002::/home/gb:/bin/sh', 'gb : gb'],
      ],
    },
  ),
  groupCase('new', { gid: 4500 }, group('gc', { gid: 4500 })),
  groupCase('system', { system: true }, group('gc', { system: true })),
  groupCase('another gid', { gid: 4500 }, group('al', { gid: 4500 })),
  groupCase('removal', { state: 'absent' }, groupAbsent('ga')),
  keysCase('a new file', { key: `${a}\n${b}` }, authorizedKeys('al', [a, b])),
  keysCase('an added key', { key: b }, authorizedKeys('al', [b]), { before: withKeys('# mine', a) }),
  keysCase('exclusive', { key: `${b}\n${c}`, exclusive: true }, authorizedKeys('al', [b, c], { exclusive: true }), {
    before: withKeys(a, b),
  }),
  keysCase(
    'options',
    { key: a, key_options: 'no-pty,from="10.0.0.1"' },
    authorizedKeys('al', [`no-pty,from="10.0.0.1" ${a}`]),
    { before: withKeys(a, b) },
  ),
  keysCase('removal', { key: a, state: 'absent' }, authorizedKeysAbsent('al', [a]), {
    before: withKeys(`no-pty ${a}`, b),
  }),
  keysCase('comments stay', { key: `${a}2`, exclusive: true }, authorizedKeys('al', [`${a}2`], { exclusive: true }), {
    before: withKeys('# mine', a),
    differences: [[`${a}2`], ['# mine', a]],
  }),
  mountCase('new', { opts: 'size=1m,noexec' }, mount('/srv/m', { ...tmpfs, options: ['size=1m', 'noexec'] })),
  mountCase('a space in the path', { path: '/srv/a b' }, mount('/srv/a b', tmpfs)),
  mountCase(
    'more options',
    { opts: 'size=2m,noexec,nodev' },
    mount('/srv/m', { ...tmpfs, options: ['size=2m', 'noexec', 'nodev'] }),
    { before: withMount },
  ),
  mountCase(
    'bind',
    { src: '/home/al', fstype: 'none', opts: 'bind,ro' },
    mount('/srv/m', { source: '/home/al', type: 'none', options: ['bind', 'ro'] }),
  ),
  mountCase('the entry alone', { state: 'present', passno: 2 }, mount('/srv/m', { ...tmpfs, pass: 2, mounted: 'any' })),
  mountCase(
    'unmounted',
    { state: 'unmounted' },
    mount('/srv/m', { ...tmpfs, options: ['size=1m', 'noexec'], mounted: false }),
    { before: withMount },
  ),
  mountCase('the mount point stays after removal', { state: 'absent' }, mountAbsent('/srv/m'), {
    before: withMount,
    differences: [[], ['/srv/m root:root 755']],
  }),
  cronCase(
    'a job, with a PATH',
    { minute: '*/5', weekday: '1-5', job: 'date +\\%F' },
    cronJob('job', { user: 'al', schedule: '*/5 * * * 1-5', run: sh`date +%F` }),
    { differences: [[], [cronPath]] },
  ),
  cronCase(
    'another schedule',
    { special_time: 'daily', job: 'true' },
    cronJob('job', { user: 'al', schedule: '@daily', run: sh`true` }),
    {
      before: sh`printf '%s\n' ${[cronPath, '#Ansible: job', '@hourly al true']} >/etc/cron.d/job`,
    },
  ),
  cronCase('removal', { state: 'absent' }, cronJobAbsent('job'), {
    before: sh`printf '#Ansible: job\n@hourly al true\n' >/etc/cron.d/job`,
  }),
];

/** Leaves out what has no effect: the dates in shadow, the comments of cron files and Ansible's own directory. */
const readState = sh`
cat /etc/passwd; cut -d : -f 1,3 /etc/group; cut -d : -f 1,2 /etc/shadow | sed 's/^/password /'
for name in al bo gb; do groups $name 2>/dev/null || :; done
find /home /srv /etc/cron.d -printf '%p %u:%g %m\n' | sort
cat /etc/fstab ${keysFile} 2>/dev/null || :
grep -sv '^#' /etc/cron.d/job || :
findmnt -rn -o TARGET,FSTYPE,OPTIONS | grep ^/srv/ || :`;

async function prepare(before: Script): Promise<Machine> {
  const host = await machine();
  // Stubs: both tools only look for these programs.
  await Promise.all(['cron', 'crontab'].map((name) => host.stub(name, ':')));
  await host.sh(sh`mkdir -p /etc/cron.d; : >/etc/fstab; groupadd -g 4001 ga; groupadd -g 4002 gb
useradd -m -u 4100 -G ga -p ${hash} al; ${before}`);
  return host;
}

test.each(cases)('$title', async ({ before = sh`:`, module, args, ours, differences = [[], []] }) => {
  const [theirHost, ourHost] = await Promise.all([prepare(before), prepare(before)]);
  const initial = await theirHost.sh(readState);
  const ansible = sh`HOME=$MEMORY ANSIBLE_REMOTE_TEMP=$MEMORY LC_ALL=C.UTF-8 PATH=$PATH:${ansibleFolder} \
ansible localhost -m ${module} -a ${JSON.stringify(args)} 2>&1`;
  expect((await runOn('dash', ansible, theirHost.environment)).stdout.toString()).toContain('localhost | CHANGED');
  await ourHost.ensure(ours);
  const [theirs, mine] = [(await theirHost.sh(readState)).split('\n'), (await ourHost.sh(readState)).split('\n')];
  expect(theirs.join('\n')).not.toBe(initial);
  expect([theirs.filter((line) => !mine.includes(line)), mine.filter((line) => !theirs.includes(line))]).toEqual(
    differences,
  );
});
