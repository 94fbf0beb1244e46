// The probes of accounts that share a round trip must tell what each one tells alone.

import { describe, expect, it } from 'vitest';
import * as k from '../../../../lib/index.ts';
import { indexEntries } from '../../../../lib/resources/accounts/lookup.ts';
import { remarksOf } from '../../../../lib/resources/note-ids.ts';
import { userPresence } from '../../../../lib/resources/subjects/presence.ts';
import { publicKey } from '../../../support/public-key.ts';
import { noPriorChanges, shells } from '../../../support/resource-harness.ts';
import { type Machine, machine } from '../machine.ts';
import { batchingSession } from './batching-session.ts';

const { sh } = k;
const [key, other] = [publicKey('key'), publicKey('other')];

function judge(resource: k.AnyResource, out: Buffer) {
  try {
    const state = resource.probe.parse(out);
    const [changes, refusal] = [resource.diff(state, noPriorChanges), resource.refuse?.(state)?.message];
    return { id: resource.id, changes, refusal, remarks: remarksOf(resource.probe, state) };
  } catch (error) {
    return { id: resource.id, error: String(error) };
  }
}

/** Compares the shared probes with single ones. Returns the results as text, and the round trips of the shared ones. */
async function compare(host: Machine, shell, resources: readonly k.AnyResource[]) {
  const session = batchingSession(host, shell);
  const probe = async (some: readonly k.AnyResource[]) => {
    const scripts = some.map((resource) => resource.probe.script);
    const results = await session.run(scripts, { repeatable: true });
    return some.map((resource, i) => JSON.stringify(judge(resource, results[i].stdout)));
  };
  const shared = await probe(resources);
  const { trips } = session;
  expect(shared).toEqual((await Promise.all(resources.map((resource) => probe([resource])))).flat());
  return { text: shared.join('\n'), trips };
}

/** Replaces a program with a stub that runs it. Returns a function that gives its arguments since the last time. */
async function spyOn(host: Machine, path: string) {
  await host.stub(path.replace(/.*\//, ''), `echo "$*" >>"$MEMORY/calls"; exec ${path} "$@"`);
  return async () => (await host.sh(sh`cat "$MEMORY/calls"; rm "$MEMORY/calls"`)).split('\n');
}

describe.each(shells)('under %s', (shell) => {
  it('users and groups', async () => {
    const host = await machine(shell);
    await host.sh(sh`groupadd -g 4400 crew; groupadd -o -g 4400 alias; groupadd dev
useradd -m -G crew,dev -p '*' ada; useradd -m -G crew -s /bin/none -e 1 bob; useradd -m cy; chown 0 /home/cy; useradd -M di
useradd -m -u 4401 gone`);
    await host.ensure(k.userAbsent('gone'));

    const { text, trips } = await compare(host, shell, [
      k.user('ada', { groups: [4400], exactGroups: true, passwordHash: '*', ageing: { max: 7 } }),
      k.user('bob', { group: 'alias', groups: ['dev', 'missing'], shell: '/bin/none' }),
      ...['cy', 'di', 'gone', 'dev', 'root'].map((name) => k.user(name, { locked: name === 'cy' })),
      k.user('heir', { home: '/home/gone', group: 'crew' }),
      ...['ada', 'bob', 'gone', 'missing'].map((name) => k.userAbsent(name, { removeHome: true })),
      ...['crew', 4400, 'ada', 'missing'].map((group) => k.membershipAbsent('ada', group)),
      ...['crew', 'dev', 'missing'].flatMap((name) => [k.group(name, { gid: 4400 }), k.groupAbsent(name)]),
    ]);
    expect(trips).toBe(1);
    for (const part of [
      'remove from group dev',
      'user-shell-missing',
      'user-expired',
      'home-owned-by-root',
      'create /home/di',
      'open /home/gone again',
      'remove group (gid',
      'primary-group-stays',
    ])
      expect(text).toContain(part);
  });

  it('accounts of a directory, which may spell a name differently', async () => {
    const host = await machine(shell);
    // A stub for an NSS source such as LDAP. It cannot be enumerated.
    await host.stub(
      'getent',
      `database=$1; shift; [ $# -gt 0 ] || exit 3
for key; do case $database:$key in
  passwd:eve | passwd:Eve) echo eve:x:7001:7001::/tmp:/bin/none ;;
  group:remote | group:Remote) echo remote:x:7002:eve ;;
  *) /usr/bin/getent "$database" "$key" ;;
esac; done; exit 0`,
    );
    const resources = (user: string, group: string) => [
      k.user(user, { shell: '/bin/bash' }),
      k.user('daemon', { groups: [group] }),
      k.user('missing'),
      k.groupAbsent(group),
      k.group('missing'),
    ];
    const { text, trips } = await compare(host, shell, resources('eve', 'remote'));
    expect([trips, text.match(/is not in \/etc\/\w+/g)?.length]).toEqual([1, 3]);
    expect((await compare(host, shell, resources('Eve', 'Remote'))).text).toContain('user-shell-missing');
  });

  it('keys, with one question to sshd unless its settings differ between users', async () => {
    const host = await machine(shell);
    await host.sh(sh`mkdir /run/sshd; chmod 755 /home; ssh-keygen -q -t ed25519 -N '' -f /srv/host
for name in ada bob cy di; do useradd -m -p '*' $name; done
install -d -o ada -m 700 /home/ada/.ssh; echo ${other} | tee /home/ada/.ssh/authorized_keys2 >/home/ada/.ssh/authorized_keys
chmod 757 /home/bob; chown 0 /home/cy; chmod 700 /home/cy; ln -s /etc /home/di/.ssh; chown -h di /home/di/.ssh
printf 'HostKey /srv/host\nInclude /srv/*.conf\n' >/etc/ssh/sshd_config; echo '# Match User bob' >/srv/users.conf`);
    const resources = [
      ...['ada', 'bob', 'cy', 'di', 'missing'].map((name) => k.authorizedKeys(name, [key], { exclusive: true })),
      k.authorizedKeys('ada', [key], { path: '/srv/keys' }),
      k.authorizedKeysAbsent('ada', [other]),
    ];
    const { text, trips } = await compare(host, shell, resources);
    expect(trips).toBe(1);
    for (const part of ['can still log in', 'others can write', 'only root can enter', 'refusing to follow'])
      expect(text).toContain(part);

    await host.sh(
      sh`cp /srv/users.conf /srv/before; printf 'Match Group bob\nPubkeyAuthentication no\n' >/srv/users.conf`,
    );
    expect((await compare(host, shell, resources)).text.match(/keys of \w+, because Pubkey/g)).toEqual([
      'keys of bob, because Pubkey',
    ]);

    await host.sh(sh`mv /srv/before /srv/users.conf`);
    const listCalls = await spyOn(host, '/usr/sbin/sshd');
    const scripts = resources.map(({ probe }) => probe.script);
    await batchingSession(host, shell).run(scripts, { repeatable: true });
    expect(await listCalls()).toHaveLength(2);
  });

  it('one search finds the files of the groups of all users that are no longer declared', async () => {
    const host = await machine(shell);
    await host.sh(sh`id=4510; for name in al bo cy; do id=$((id + 1)); groupadd -g $id $name; useradd -lm -u $id -g $id $name; done
install -d -g al '/srv/of al'; install -d -g bo /home/al/of-bo; install -d -g cy /home/cy/of-cy`);
    const listCalls = await spyOn(host, '/usr/bin/find');
    const probes = ['al', 'bo', 'cy', 'missing'].map(userPresence);
    const scripts = probes.map(({ script }) => script);
    const results = await batchingSession(host, shell).run(scripts, { repeatable: true });

    expect(probes.map((probe, i) => probe.parse(results[i].stdout))).toEqual([
      { state: 'present', hasGroup: true, caution: 'its removal also deletes the group al, which owns /srv/of al' },
      { state: 'present', hasGroup: true, caution: 'its removal also deletes the group bo, which owns /home/al/of-bo' },
      { state: 'present', hasGroup: true },
      { state: 'absent' },
    ]);
    expect(await listCalls()).toHaveLength(1);
  });
});

it('further users cost no program, and each gets an answer of the same size', async () => {
  const host = await machine();
  const listCalls = await spyOn(host, '/usr/bin/getent');
  const measure = async (count: number) => {
    const names = Array.from({ length: count }, (_, i) => `u${count}-${i}`);
    await host.sh(sh`id=${count * 100}; for name in ${names}; do
  id=$((id + 1)); echo "$name:x:$id:$id::/srv:/bin/sh" >>/etc/passwd; echo "$name:x:$id:" >>/etc/group
done; echo ${`all${count}:x:${count * 100}:${names.join(',')}`} >>/etc/group`);
    const scripts = names.map((name) => k.user(name, { groups: [`all${count}`] }).probe.script);
    const results = await batchingSession(host).run(scripts, { repeatable: true });
    return { calls: (await listCalls()).length, bytes: results[0].stdout.length };
  };
  expect(await measure(90)).toEqual(await measure(20));
});

it('indexEntries leaves out the keys that an entry with another name may belong to', () => {
  const [ada, crew] = ['ada:x:1000:', 'crew:x:50:'];
  const index = (keys: string[], entries: string[]) => Object.fromEntries(indexEntries(keys, entries));
  expect(index(['ada', 'bob', '50'], [ada, crew])).toEqual({ ada, bob: '', 50: crew });
  expect(index(['Ada', 'crew'], [ada, crew])).toEqual({ Ada: ada, crew });
  expect(index(['crew', 'bob', 'Ada'], [crew, ada])).toEqual({ crew });
});
