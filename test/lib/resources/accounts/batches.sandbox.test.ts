// A batch of accounts must have the events, the result and the record of single writes.

import { expect, it, onTestFinished, vi } from 'vitest';
import { HostSession } from '../../../../lib/connection/host-session.ts';
import { connectionLost, interrupted } from '../../../../lib/core/errors.ts';
import * as k from '../../../../lib/index.ts';
import { getFinalChecks } from '../../../../lib/resources/final-checks.ts';
import { publicKey } from '../../../support/public-key.ts';
import { ensure } from '../../engine/local-ensure.ts';
import { createProject, role } from '../../engine/undeclared/project.ts';
import { type Machine, machine, machineWithOwnUids } from '../machine.ts';
import { batchingSession } from './batching-session.ts';

const { sh, user, group } = k;
const names = ['al', 'bo', 'cy'];
const keys = (name: string, options = {}) => k.authorizedKeys(name, [publicKey(name)], options);
const withKey = (name: string, options = {}) => [user(name, options), keys(name)];
const records = '/var/lib/konverge/records/playbooks';
const hash = '$6$salt$xdLuw21n.5WciQUUpHTTPfR6QwS..Z1Q/4xGfiyYa51WSQktzSXYXSk2zBp.Is5r9WiXrGqRmHpEG0iG0HaSk.';

const printState = sh`cat /etc/passwd /etc/group; cut -d : -f 1,2,4- /etc/shadow
find /home /srv -mindepth 1 -printf '%p %m %u:%g\n' | sort; grep -r ssh-ed25519 /home /srv | sort`;

interface Scenario {
  readonly prepare?: k.Script;
  readonly resources: () => readonly k.AnyResource[];
  readonly trips: number;
  readonly error?: string;
}

const scenarios: Record<string, Scenario> = {
  'each user before its key': {
    resources: () => [
      ...withKey('al', { passwordHash: hash, ageing: { max: 9 } }),
      ...withKey('bo', { home: '/srv/bo', group: 'users' }),
      ...withKey('cy', { group: 100 }),
    ],
    trips: 2,
  },
  'groups, then users, then keys': {
    resources: () => [
      ...['ops', 'bo'].map((name) => group(name)),
      ...names.map((name) => user(name, { groups: ['ops'] })),
      ...names.map((name) => keys(name)),
    ],
    trips: 3,
  },
  'a file between the users and their keys': {
    resources: () => [
      ...names.map((name) => user(name)),
      k.file('/srv/a', { content: '' }),
      ...names.map((name) => keys(name)),
    ],
    trips: 4,
  },
  'changes to existing accounts': {
    prepare: sh`for name in ${names}; do useradd -m -G adm -p '*' $name; done; install -d /home/cy/.ssh`,
    resources: () => [
      user('al', { shell: '/bin/bash', groups: ['users'] }),
      user('bo', { groups: ['adm'], exactGroups: true, passwordHash: '*' }),
      group('adm'),
      k.membershipAbsent('cy', 'adm'),
      user('cy', { locked: true }),
      keys('cy'),
      keys('al', { path: '/srv/keys' }),
    ],
    trips: 2,
  },
  'other defaults of useradd, and a key in /etc/skel': {
    prepare: sh`useradd -D -b /srv; mkdir /etc/skel/.ssh; echo ${publicKey('skel')} >/etc/skel/.ssh/authorized_keys`,
    resources: () => [...withKey('al'), ...withKey('bo', { home: '/home/bo' })],
    trips: 5,
  },
  'a file of keys that two users share, and a new uid after the keys': {
    prepare: sh`useradd -m al; useradd -m bo`,
    resources: () => [
      ...['al', 'bo'].map((name) => keys(name, { path: '/srv/keys' })),
      keys('al'),
      user('al', { uid: 4600 }),
    ],
    trips: 4,
  },
  'a uid that an earlier user has taken': {
    resources: () => [...withKey('al', { uid: 4600 }), ...withKey('bo', { uid: 4600 }), user('cy')],
    trips: 2,
    error: 'uid 4600 belongs to another user',
  },
  'keys of a user without a home': {
    resources: () => [user('al'), ...withKey('bo', { createHome: false }), user('cy')],
    trips: 2,
    error: 'the home of bo does not exist',
  },
};

it.each(Object.entries(scenarios))('%s', async (_, { prepare = sh`:`, resources, trips, error }) => {
  onTestFinished(() => getFinalChecks().clear());
  const observe = async (isBatched: boolean) => {
    const host = await machineWithOwnUids();
    await host.sh(prepare);
    const session = batchingSession(host);
    const log = await ensure(isBatched ? session : { ...session, runSequence: undefined }, resources());
    return { log, state: await host.sh(printState), trips: session.trips };
  };
  // One after the other, because both have the same uids.
  const [batched, single] = [await observe(true), await observe(false)];

  expect(batched).toEqual({ ...single, trips });
  expect(batched.log.at(-1).message).toBe(error);
});

/** Returns a function that runs a role. With `steps`, its first batch ends after so many, by a kill or a lost connection. */
async function playbookOn(host: Machine) {
  await host.sh(sh`mkdir -p ${records}; mount -t tmpfs tmpfs ${records}`);
  const session = batchingSession(host);
  const run = await createProject();
  onTestFinished(() => void vi.restoreAllMocks());

  return (resources: readonly k.AnyResource[], steps?: number, isLost = false) => {
    let isKilled = false;
    vi.spyOn(HostSession.prototype, 'lock').mockResolvedValue();
    vi.spyOn(HostSession.prototype, 'run').mockImplementation((...args) =>
      isKilled ? Promise.reject(interrupted('killed')) : session.run(...args),
    );
    if (steps !== undefined)
      vi.spyOn(HostSession.prototype, 'runSequence').mockImplementationOnce(async (all) => {
        await session.runSequence?.(all.slice(0, steps), []);
        if (isLost) throw connectionLost('lost');
        isKilled = true;
        throw interrupted('killed');
      });
    return run([role('accounts', resources)]).finally(() => vi.restoreAllMocks());
  };
}

async function readOrigins(host: Machine) {
  const { entries } = JSON.parse(await host.sh(sh`cat ${records}/*.json`));
  return entries
    .map(
      ({ type, name, origin, foundGroup }) =>
        `${type} ${name.replace(/^SHA\S+ /, '')} ${origin}${foundGroup ? ' with a group' : ''}`,
    )
    .toSorted();
}

it.each([1, 3, 4, 9])('a run that is killed after %i steps of a batch can be repeated', async (steps) => {
  const host = await machine();
  await host.sh(sh`useradd -m -G adm old; groupadd bo`);
  const run = await playbookOn(host);
  const declare = () => {
    const accounts = [
      ...withKey('al', { passwordHash: hash }),
      ...withKey('bo'),
      user('old', { groups: ['adm', 'users'] }),
    ];
    const handlers = accounts.map((of, i) =>
      k.onChange(`handler${i}`, { of: [of], run: sh`echo ${i} >>/srv/handled` }),
    );
    return [...accounts, ...handlers];
  };
  await expect(run(declare(), steps)).rejects.toThrow('killed');
  expect(await host.sh(sh`id -Gn old`)).toBe('old adm');

  expect(await run(declare())).toMatchObject({ exitCode: 0, failures: [] });
  expect(await host.sh(sh`xargs </srv/handled; grep ^al: /etc/shadow | cut -d : -f 2`)).toBe(`0 1 2 3 4\n${hash}`);
  expect(await readOrigins(host)).toEqual([
    'key of al created',
    'key of bo created',
    'membership old in adm found',
    'membership old in users created',
    'user al created',
    'user bo created with a group',
    'user old found',
  ]);
});

it('does not claim what somebody creates after a run was killed before its turn', async () => {
  const host = await machine();
  const run = await playbookOn(host);
  const declare = () => names.map((name) => user(name));
  await expect(run(declare(), 1)).rejects.toThrow('killed');
  expect(await host.sh(sh`ls /home`)).toBe('al');

  await host.sh(sh`useradd -m cy`);
  expect(await run(declare())).toMatchObject({ exitCode: 0 });
  expect(await readOrigins(host)).toEqual(['user al created', 'user bo created', 'user cy found']);
});

it('claims a user whose commands a lost connection has interrupted', async () => {
  const host = await machine();
  const run = await playbookOn(host);
  // The steps are al's useradd, and bo's check, mark and useradd.
  expect(await run([user('al'), user('bo', { passwordHash: hash })], 4, true)).toMatchObject({ exitCode: 0 });
  expect(await readOrigins(host)).toEqual(['user al created', 'user bo created']);
});

it('keys that are up to date have the faults that an earlier write of the batch has caused', async () => {
  const host = await machine();
  await host.sh(sh`mkdir /run/sshd; chmod 755 /home; ssh-keygen -q -t ed25519 -N '' -f /srv/host
printf 'HostKey /srv/host\nUsePAM yes\nMatch Group adm\nPubkeyAuthentication no\n' >/etc/ssh/sshd_config`);
  const run = await playbookOn(host);
  expect(await run(withKey('al'))).toMatchObject({ failures: [] });
  expect(await run([...withKey('al', { groups: ['adm'] }), user('bo')])).toMatchObject({
    failures: [{ error: { message: expect.stringContaining('PubkeyAuthentication is off') } }],
  });
});

it('records what an earlier resource of the call has brought', async () => {
  const host = await machine();
  await host.sh(sh`mkdir /etc/skel/.ssh; echo ${publicKey('al')} >/etc/skel/.ssh/authorized_keys`);
  const run = await playbookOn(host);
  expect(await run([group('al'), ...withKey('al')])).toMatchObject({ exitCode: 0 });
  expect(await readOrigins(host)).toEqual(['key of al found', 'user al created with a group']);
});

it('records the group of a user whom a killed run has only announced', async () => {
  const host = await machine();
  const run = await playbookOn(host);
  const declare = () => [group('al'), group('bo'), user('al')];
  await expect(run(declare(), 1)).rejects.toThrow('killed');
  expect(await readOrigins(host)).toEqual(['user al created']);

  expect(await run(declare())).toMatchObject({ exitCode: 0 });
  expect(await readOrigins(host)).toEqual(['user al created with a group']);
});

it('does not claim what an earlier resource has brought, if the run fails before its turn', async () => {
  const host = await machine();
  await host.sh(sh`touch /etc/skel/.vimrc`);
  const run = await playbookOn(host);
  const vimrc = k.file('/home/al/.vimrc', { content: 'set number\n' });
  expect(await run([user('al'), user('bo', { groups: ['missing'] }), vimrc])).toMatchObject({ exitCode: 2 });

  expect(await readOrigins(host)).toEqual(['file /home/al/.vimrc undefined', 'user al created']);
});
