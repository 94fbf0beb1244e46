// Each resource is up to date here, and the host has something that keeps it from having an effect.

import { describe, expect, it } from 'vitest';
import * as k from '../../../lib/index.ts';
import { shells } from '../../support/resource-harness.ts';
import { expectFailure, machine } from './machine.ts';

const { sh } = k;
const notes = (...texts: string[]) => texts.map((text) => expect.stringContaining(text));

describe.each(shells)('under %s', (shell) => {
  it.each(['lower', 'mixed'])(
    'authorizedKeys asks sshd, whose keywords are in %s case, which files it reads',
    async (style) => {
      const host = await machine(shell);
      // A stub with the spelling of OpenSSH 10.4 and later.
      const respell =
        's/^authorizedkeysfile/AuthorizedKeysFile/; s/^strictmodes/StrictModes/; s/^pubkeyauthentication/PubkeyAuthentication/';
      if (style === 'mixed') await host.stub('sshd', `/usr/sbin/sshd "$@" | sed '${respell}'`);
      await host.sh(sh`mkdir /run/sshd; chmod 755 /home; useradd -m -p '*' ada; cd /srv
for name in host a b; do ssh-keygen -q -t ed25519 -N '' -f $name; done
install -d -o ada -m 700 /home/ada/.ssh; cp b.pub /home/ada/.ssh/authorized_keys2`);
      const configure = (text: string) => host.put('/etc/ssh/sshd_config', `HostKey /srv/host\n${text}\n`);
      const [a, b] = [await host.sh(sh`cat /srv/a.pub`), await host.sh(sh`cat /srv/b.pub`)];
      const keys = k.authorizedKeys('ada', [a]);
      await configure('');
      expect(await host.faults(keys)).toEqual([]);
      const remains = notes('can still log in as ada through /home/ada/.ssh/authorized_keys2');
      expect(await host.faults(k.authorizedKeys('ada', [a], { exclusive: true }))).toEqual(remains);
      expect(await host.faults(k.authorizedKeysAbsent('ada', [b]))).toEqual([]);

      await host.sh(sh`chown 0 /home/ada; chmod 700 /home/ada`);
      expect(await host.faults(keys)).toEqual(notes('only root can enter /home/ada'));
      await host.sh(sh`chown ada /home/ada; chmod 757 /home/ada`);
      expect(await host.faults(keys)).toEqual(notes('others can write to /home/ada'));
      await configure('StrictModes no\nMatch User ada\nAuthorizedKeysFile /etc/ssh/keys/%u%%\nPubkeyAuthentication no');
      expect(await host.faults(keys)).toEqual(
        notes('AuthorizedKeysFile is /etc/ssh/keys/%u%%', 'PubkeyAuthentication'),
      );
      await configure('AuthorizedKeysFile /etc/ssh/keys/%u%%');
      expect(await host.faults(k.authorizedKeys('ada', [a], { path: '/etc/ssh/keys/ada%' }))).toEqual([]);
      expect(await host.faults(k.authorizedKeys('ada', [a], { path: '/etc/dropbear/keys' }))).toEqual([]);

      await host.stub('sshd', 'echo port 22');
      expect(await host.faults(keys), 'without the keyword').toEqual([]);
    },
  );

  it('user names what keeps the user from working', async () => {
    const host = await machine(shell);
    expect(await host.notes(k.user('ada', { shell: '/bin/sh' }))).toEqual([]);
    await host.sh(sh`chage -E 1 ada; chown 0 /home/ada`);
    expect(await host.faults(k.user('ada', { shell: '/bin/none' }))).toEqual(notes('/bin/none is not installed'));
    expect(await host.notes(k.user('ada'))).toEqual(
      notes('/bin/none is not installed', 'has expired', '/home/ada, belongs to root'),
    );
    expect(await host.notes(k.user('ada', { shell: '/bin/sh', locked: true, createHome: false }))).toEqual([]);
    expect(await host.notes(k.user('ada', { shell: '/sbin/nologin' }))).toEqual([]);
  });

  it('cronJob needs a running cron and its user, and keeps a copy of the jobs that it replaces', async () => {
    const host = await machine(shell);
    // A stub, because only the presence of the daemon matters.
    await host.stub('crond', ':');
    await host.sh(sh`useradd ada; mkdir -p /etc/cron.d; echo '@daily root other' >/etc/cron.d/job`);
    const job = k.cronJob('job', { schedule: '@daily', user: 'ada', run: sh`true` });
    const copy = '/var/lib/konverge/replaced-cron/job.';
    // This host has no init, like an image that is being built.
    expect(await host.notes(k.acceptNotes({ ...job }, 'cron-jobs-replaced'))).toEqual(notes('cron is not running'));
    expect(await host.notes(job)).toEqual(notes(copy, 'cron is not running'));
    expect(await host.sh(sh`cat ${copy}*; rm ${copy}*; echo 1 >/run/crond.pid`)).toBe('@daily root other');
    expect(await host.notes(job)).toEqual([]);
    await host.sh(sh`sed -i /^ada:/d /etc/passwd`);
    expect(job.probe.faults?.(await host.read(job.probe))).toMatchObject([
      { id: 'cron-job-not-running', message: expect.stringContaining('the user ada does not exist') },
    ]);
  });
});

it('user names the old home that it does not move', async () => {
  const host = await machine();
  await host.ensure(k.user('ada', { uid: 4402 }));
  expect(await host.notes(k.user('ada', { home: '/srv/ada' }))).toEqual(notes('stay in the old home, /home/ada'));
  expect(await host.notes(k.user('ada', { home: '/srv/moved', moveHome: true }))).toEqual([]);
});

it('a change to an account of another NSS source is refused before it is tried', async () => {
  const host = await machine();
  // A stub for an NSS source such as LDAP.
  await host.stub(
    'getent',
    `case "$*" in 'passwd eve') echo eve:x:7001:7001::/tmp:/bin/sh ;; group*remote*) echo remote:x:7002: ;; *) exec /usr/bin/getent "$@" ;; esac`,
  );
  for (const resource of [
    k.user('eve', { shell: '/bin/bash' }),
    k.userAbsent('eve'),
    k.user('daemon', { groups: ['remote'] }),
    k.group('remote', { gid: 7003 }),
    k.groupAbsent('remote'),
  ])
    await expectFailure(host, resource, 'Refused', sh`cat /etc/passwd /etc/group`);
  expect([...(await host.ensure(k.user('eve', { uid: 7001 }))), ...(await host.ensure(k.group('remote')))]).toEqual([]);
});
