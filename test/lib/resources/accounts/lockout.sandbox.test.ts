import { readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { acceptNotes, authorizedKeys, sh, user } from '../../../../lib/index.ts';
import { shells } from '../../../support/resource-harness.ts';
import { startSshd } from '../../../support/sshd.ts';
import { expectFailure, machine } from '../machine.ts';

const byKey = { KONVERGE_LOGIN_USER: 'ada', KONVERGE_LOGIN_KEYS: 'SHA256:a', KONVERGE_LOGIN_CONNECTION: 'a 1 b 22' };
const lock = user('ada', { locked: true });
const shadow = sh`getent shadow ada`;

async function withSshd(shell, usePam) {
  const host = await machine(shell);
  await host.sh(sh`chmod 755 /home`);
  const config = `UsePAM ${usePam}\nAuthorizedKeysFile .ssh/authorized_keys`;
  const sshd = await startSshd({ config, wrap: host.environment.wrap });
  onTestFinished(() => sshd.remove());
  await host.sh(sh`cp ${sshd.folder}/sshd_config /etc/ssh/sshd_config`);

  const logIn = sh`ssh -F /dev/null -o BatchMode=yes -o UserKnownHostsFile=${sshd.knownHosts} -i ${sshd.key} -p ${sshd.port} ada@127.0.0.1 echo accepted || echo refused`;
  const keys = authorizedKeys('ada', [readFileSync(`${sshd.key}.pub`, 'utf8')]);
  return { host, keys, logIn: () => host.sh(logIn) };
}

describe.each(shells)('under %s', (shell) => {
  it.each(['!', '!*', '!$6$a$b'])('names the password %s, for which sshd without PAM refuses keys', async (field) => {
    const { host, keys, logIn } = await withSshd(shell, 'no');
    await host.sh(sh`useradd -m -p ${field} ada`);
    expect(await host.faults(keys)).toEqual([expect.stringContaining("set passwordHash: '*' and locked: false")]);
    expect(await logIn()).toBe('refused');

    await host.ensure(user('ada', { passwordHash: '*', locked: false }));
    expect(await host.faults(keys)).toEqual([]);
    expect(await logIn()).toBe('accepted');
  });

  it('locks its own login if keys go on working', async () => {
    const { host, keys, logIn } = await withSshd(shell, 'yes');
    await host.sh(sh`useradd -m -p '*' ada; echo 'ada ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ada`);
    expect(await host.ensure(lock, { ...byKey, SUDO_USER: 'ada' })).toEqual(['lock password']);
    expect(await host.faults(keys)).toEqual([]);
    expect(await logIn()).toBe('accepted');
  });

  it.each([
    ['UsePAM is off', 'no', byKey],
    ['used no key', 'yes', { ...byKey, KONVERGE_LOGIN_KEYS: '' }],
    ['needs it for sudo', 'yes', { ...byKey, SUDO_USER: 'ada' }],
  ])('locking its own login is a fault: %s', async (reason, usePam, login) => {
    const { host } = await withSshd(shell, usePam);
    await host.sh(sh`useradd -m -p '*' ada; useradd -m -p '*' bob; echo 'ada ALL=(ALL) ALL' >/etc/sudoers.d/ada`);
    await expectFailure(host, lock, 'Refused', shadow, login);
    expect(await host.ensure(user('bob', { locked: true }), login)).toEqual(['lock password']);

    await expect(host.ensure(lock, login)).rejects.toThrow(reason);
    expect(await host.ensure(acceptNotes(user('ada', { locked: true }), 'login-locked'), login)).toEqual([
      'lock password',
    ]);
    expect(await host.ensure(lock, login), 'a lock that exists').toEqual([]);
  });
});
