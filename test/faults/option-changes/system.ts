import * as k from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { prepareSshfs, sshfs } from '../../lib/resources/system/sshfs.ts';
import { sandbox } from '../../support/sandbox.ts';
import { fixture, fixtureUrl } from './fixtures.ts';
import { documented, isIdentity, type Walks, withoutEffect } from './walk.ts';

const { sh } = k;

const publicKey = (letter: string) => `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA${letter.repeat(42)} ${letter}`;
const [keyA, keyB] = [publicKey('A'), publicKey('B')];
const withKeys = sh`useradd -m ada; install -d -m 700 -o ada -g ada /home/ada/.ssh
echo ${keyB} | install -m 600 -o ada -g ada /dev/stdin /home/ada/.ssh/authorized_keys`;

const accountFiles = /\/etc\/(passwd|g?shadow|group|sub[ug]id)|\/home|\/srv|password/;
const unsetStays = documented(accountFiles, 'an option that is not set is left as it is for an existing account');
const onlyForNew = documented(accountFiles, '`system` chooses the id of a new account');
const notRestored = documented(/^- |: \w{64}$|\/etc\/g/, 'a removal is not undone');

/** The salt is random, so this says which password the hash is of. */
const printPassword = sh`getent shadow ada | perl -F: -lane '$F[1] =~ s/\$6\$.{16}\$.*/$& eq crypt("first word", $&) ? "first" : "other"/e; print "password @F"'`;

const tmpfs = { source: 'tmpfs', type: 'tmpfs' };
const bind = { source: '/srv/a', type: 'none', options: ['bind'] };
const ext4 = { source: '/run/a.img', type: 'ext4' };

export const systemWalks: Walks = {
  authorizedKeys: {
    prepare: withKeys,
    base: { '(1)': [keyA] },
    declare: ({ '(1)': keys, ...options }) => k.authorizedKeys('ada', keys, options),
    options: {
      '(1)': [
        { to: [`no-pty ${keyA}`] },
        { to: [keyA, publicKey('C')], back: { fault: /undeclared-key/ } },
        { with: { exclusive: true }, to: [keyB] },
      ],
      exclusive: { to: true, back: notRestored },
      path: { to: '/srv/keys', both: { fault: /undeclared-key/ } },
    },
  },
  authorizedKeysAbsent: {
    prepare: withKeys,
    base: { '(1)': [keyA] },
    declare: ({ '(1)': keys, ...options }) => k.authorizedKeysAbsent('ada', keys, options),
    options: { '(1)': { to: [keyB], back: notRestored }, path: isIdentity },
  },
  git: {
    prepare: sh`printf '[safe]\ndirectory = *\n[protocol "file"]\nallow = always\n' >/etc/gitconfig`,
    ignore: /\/\.git$/,
    observe: sh`cd /srv/app; git log --format=%s; git remote get-url origin; git status --porcelain`,
    base: { repo: fixtureUrl('app') },
    declare: (options) => k.git('/srv/app', options),
    options: {
      depth: [
        { to: 1, both: documented(/^[+-] one$/, '`depth` limits what is fetched') },
        { to: 1, and: { ref: 'two' }, with: { ref: 'one' } },
      ],
      env: withoutEffect({ GIT_SSH_COMMAND: 'false' }),
      force: withoutEffect(true),
      ref: [{ to: 'one' }, { to: 'with-submodule', back: { note: /library/ } }],
      repo: { to: fixture('fork') },
      user: { to: 'daemon', both: { error: /does not belong to/ } },
    },
  },
  group: {
    declare: (options) => k.group('demo', options),
    options: {
      gid: [
        { to: 4000, back: unsetStays },
        { with: { gid: 4001 }, to: 4000 },
      ],
      system: { to: true, both: onlyForNew },
    },
  },
  groupAbsent: 'it has only its id',
  hostname: {
    host: async () => machine('dash', await sandbox({ uts: true, folders: ['/run'] })),
    prepare: sh`echo 'hosts: files' >/etc/nsswitch.conf`,
    observe: sh`uname -n`,
    base: { '(0)': 'web1' },
    declare: (options) => k.hostname(options['(0)']),
    options: { '(0)': { to: 'web2' } },
  },
  kernelModule: {
    // The sandbox itself needs this module, so nothing is loaded.
    declare: (options) => k.kernelModule('overlay', options),
    options: { persist: { to: 'demo', back: { note: /undeclared.*demo\.conf/ } } },
  },
  membershipAbsent: 'it has only its id',
  mount: {
    prepare: sh`mkdir /srv/a /srv/b /srv/m; touch /srv/a/in-a /srv/b/in-b; ${prepareSshfs}
for name in a b; do mkfs.ext4 -q -d /srv/$name /run/$name.img 4M; done`,
    // The source is left out, because it may be any loop device.
    observe: sh`findmnt -n -o FSTYPE,OPTIONS -M /srv/m || :; ls /srv/m`,
    base: tmpfs,
    declare: (options) => k.mount('/srv/m', options),
    options: {
      mounted: [{ to: false }, { to: 'any', forward: documented(/^\+ tmpfs/, "'any' manages only the entry") }],
      options: [
        { to: ['ro', 'noexec', 'nosuid', 'noatime'] },
        { to: ['nodiratime', 'sync'] },
        { to: ['size=1m'], back: { note: /does not remove size/ } },
        { to: ['mode=0700'], both: { error: /after the remount/ } },
        { with: bind, to: ['bind', 'ro', 'noexec'] },
        { with: ext4, to: ['commit=30', 'errors=remount-ro'], back: { note: /remove commit or remove errors/ } },
        { with: sshfs('/srv/a'), to: [...sshfs('').options, 'ro', 'nofail'] },
        { with: sshfs('/srv/a'), to: [...sshfs('').options, 'allow_other'], both: { note: /allow_other/ } },
      ],
      pass: { to: 2 },
      source: [
        { to: 'none' },
        { with: bind, to: '/srv/b' },
        { with: ext4, to: '/run/b.img' },
        { with: sshfs('/srv/a'), to: sshfs('/srv/b').source },
      ],
      type: [{ to: 'ramfs' }, { with: ext4, to: 'auto' }],
    },
  },
  mountAbsent: 'it has only its id',
  swapOff: 'it has no arguments',
  sysctls: {
    // These keys belong to the UTS namespace.
    host: async () => machine('dash', await sandbox({ uts: true, folders: ['/run'] })),
    observe: sh`cat /proc/sys/kernel/domainname`,
    base: { '(1)': { 'kernel.domainname': 'one' } },
    declare: (options) => k.sysctls('90-demo.conf', options['(1)']),
    options: {
      '(1)': [
        { to: { 'kernel.domainname': 'two' } },
        { to: { 'kernel.hostname': 'web1' }, forward: { note: /no longer sets kernel.domainname/ } },
      ],
    },
  },
  timezone: {
    base: { '(0)': 'Europe/Oslo' },
    declare: (options) => k.timezone(options['(0)']),
    options: { '(0)': { to: 'Asia/Tokyo' } },
  },
  user: {
    prepare: sh`groupadd -g 4000 one; groupadd -g 4001 two`,
    ignore: /^\/etc\/shadow$/,
    observe: printPassword,
    declare: (options) => k.user('ada', options),
    options: {
      ageing: [
        { to: { max: 90 }, back: unsetStays },
        { with: { ageing: { max: 90, warn: 3 } }, to: { max: null, warn: 5 } },
      ],
      comment: [
        { to: 'Ada', back: unsetStays },
        { with: { comment: '' }, to: 'Ada' },
      ],
      createHome: { to: false, forward: documented(/^\+ \/home\/ada/, '`createHome` only creates a missing home') },
      exactGroups: { prepare: sh`useradd -G two ada`, with: { groups: ['one'] }, to: true, back: notRestored },
      group: [
        { with: { group: 'one' }, to: 'two' },
        { to: 'one', forward: documented(/\/etc\/g/, 'the former primary group stays'), back: unsetStays },
      ],
      groups: [
        { to: ['one'], back: { note: /undeclared.*one/ } },
        { with: { groups: ['one'], exactGroups: true }, to: ['two'] },
      ],
      home: [
        { with: { home: '/home/ada' }, to: '/srv/ada', both: { note: /stay in the old home/ } },
        { with: { home: '/home/ada', moveHome: true }, to: '/srv/ada' },
      ],
      keepPassword: { with: { passwordHash: '$6$a$b' }, ...withoutEffect(true) },
      locked: [
        { with: { passwordHash: '$6$a$b', locked: false }, to: true },
        { with: { passwordHash: '*' }, to: true, back: unsetStays },
      ],
      moveHome: withoutEffect(true),
      password: { with: { password: k.secret('first word') }, to: k.secret('second word') },
      passwordHash: [
        { with: { passwordHash: '$6$a$b' }, to: '*' },
        { to: '*', back: unsetStays },
      ],
      shell: [
        { with: { shell: '/bin/sh' }, to: '/bin/bash' },
        { to: '/bin/bash', back: unsetStays },
      ],
      system: { to: true, both: onlyForNew },
      uid: { with: { uid: 5000, group: 'one' }, to: 5001 },
    },
  },
  userAbsent: {
    prepare: sh`useradd -m -u 5000 ada`,
    declare: (options) => k.userAbsent('ada', options),
    options: {
      endProcesses: withoutEffect(true),
      removeHome: { to: true, forward: { note: /\/home\/ada/ }, back: notRestored },
    },
  },
};
