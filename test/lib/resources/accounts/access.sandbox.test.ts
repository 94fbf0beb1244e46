// Runs playbooks with the real engine, and asks a real sshd who can log in afterwards.

import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HostSession } from '../../../../lib/connection/host-session.ts';
import * as k from '../../../../lib/index.ts';
import { authorizedKeys, authorizedKeysAbsent, sh, user, userAbsent } from '../../../../lib/index.ts';
import { parsePublicKey } from '../../../../lib/resources/accounts/public-keys.ts';
import { publicKey } from '../../../support/public-key.ts';
import { sessionOn, shells } from '../../../support/resource-harness.ts';
import { startSshd } from '../../../support/sshd.ts';
import { bookOf, createProject, role } from '../../engine/undeclared/project.ts';
import { type Machine, machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const other = publicKey('other');
const second = '/home/ada/.ssh/authorized_keys2';
const fingerprintOf = (key: string) => parsePublicKey(key)?.fingerprint;
const containing = (text: string) => [expect.stringContaining(text)];

/** Returns a function that runs a role for each list, and returns the errors. The session is a stub without a lock. */
async function playbookOn(host: Machine, accept: string[] = []) {
  const session = sessionOn('dash', host.environment);
  vi.spyOn(HostSession.prototype, 'lock').mockResolvedValue();
  vi.spyOn(HostSession.prototype, 'run').mockImplementation((...args) => session.run(...args));
  onTestFinished(() => void vi.restoreAllMocks());
  const run = await createProject({ accept });
  return async (roles: k.Ensurable[], options = {}) => {
    const { failures } = await run(
      roles.map((resources, i) => role(`role${i}`, resources)),
      options,
    );
    return failures.map(({ error }) => `${error.message}; ${error.fix ?? error.details?.fix}`);
  };
}

async function withSshd(files = '.ssh/authorized_keys .ssh/authorized_keys2', shell = shells[0]) {
  const host = await machine(shell);
  await host.sh(sh`chmod 755 /home /srv`);
  const sshd = await startSshd({ config: `UsePAM yes\nAuthorizedKeysFile ${files}`, wrap: host.environment.wrap });
  onTestFinished(() => sshd.remove());
  await host.sh(sh`cp ${sshd.folder}/sshd_config /etc/ssh/sshd_config
useradd -m -p '*' ada; install -d -o ada -g ada -m 700 /home/ada/.ssh`);

  const logIn = sh`ssh -F /dev/null -o BatchMode=yes -o UserKnownHostsFile=${sshd.knownHosts} -i ${sshd.key} -p ${sshd.port} ada@127.0.0.1 echo accepted || echo refused`;
  const key = readFileSync(`${sshd.key}.pub`, 'utf8').trim();
  const plant = (path: string) => host.sh(sh`printf '%s\n' ${other} ${`no-pty ${key}`} >${path}; chmod 644 ${path}`);
  return { host, key, plant, logIn: () => host.sh(logIn) };
}

it.each(shells)('authorizedKeysAbsent ends the login through each file of the user, under %s', async (shell) => {
  const { host, key, plant, logIn } = await withSshd('.ssh/authorized_keys .ssh/authorized_keys2 /srv/%u', shell);
  for (const path of [second, '/srv/ada', '/srv/ada.vpn']) await plant(path);
  await host.sh(sh`printf 'Match Address 10.8.0.0/16\nAuthorizedKeysFile /srv/%%u.vpn\n' >>/etc/ssh/sshd_config`);
  expect(await logIn()).toBe('accepted');

  expect(await host.ensure(authorizedKeysAbsent('ada', [key]))).toHaveLength(3);
  expect(await logIn()).toBe('refused');
  expect(await host.sh(sh`cat ${second} /srv/ada /srv/ada.vpn`)).toBe([other, other, other].join('\n'));
});

it("spares the run's own key, and sshd's files for another program's path", async () => {
  const { host, key, plant, logIn } = await withSshd();
  await plant(second);
  const login = { KONVERGE_LOGIN_USER: 'ada', KONVERGE_LOGIN_KEYS: `${fingerprintOf(key)}` };
  for (const keys of [login.KONVERGE_LOGIN_KEYS, 'SHA256:certificate'])
    expect(await host.ensure(authorizedKeysAbsent('ada', [key]), { ...login, KONVERGE_LOGIN_KEYS: keys })).toEqual([]);

  const forDropbear = authorizedKeysAbsent('ada', [key], { path: '/etc/dropbear/keys' });
  expect([await host.faults(forDropbear), await logIn()]).toEqual([[], 'accepted']);
});

it('fails for a file that users share, until the line in the error is added', async () => {
  const { host, key, plant, logIn } = await withSshd('.ssh/authorized_keys /srv/admins');
  await plant('/srv/admins');
  const run = await playbookOn(host);
  const absent = authorizedKeysAbsent('ada', [key]);
  expect(await run([absent])).toEqual(containing('{ path: "/srv/admins" }'));
  expect(await logIn()).toBe('accepted');

  expect(await run([absent, authorizedKeysAbsent('ada', [key], { path: '/srv/admins' })])).toEqual([]);
  expect(await logIn()).toBe('refused');
});

it('spares a key that the run declares for another file', async () => {
  const { host, key, plant, logIn } = await withSshd('.ssh/authorized_keys /srv/%u');
  await plant('/home/ada/.ssh/authorized_keys');
  const run = await playbookOn(host);
  const moved = authorizedKeys('ada', [key], { path: '/srv/ada' });
  expect(await run([[moved, authorizedKeysAbsent('ada', [key])]])).toEqual([]);
  expect([await logIn(), await host.get('/home/ada/.ssh/authorized_keys')]).toEqual(['accepted', `${other}\n`]);
  expect(await run([authorizedKeys('ada', [other], { exclusive: true }), moved])).toEqual([]);
});

it('a key that leaves its list stays, and fails each run until it is removed', async () => {
  const { host, key, logIn } = await withSshd();
  const run = await playbookOn(host);
  expect(await run([authorizedKeys('ada', [key, other])])).toEqual([]);

  const rest = authorizedKeys('ada', [other]);
  const failure = containing(`remove it with authorizedKeysAbsent('ada', [ '${fingerprintOf(key)}' ])`);
  for (const check of [true, false, false]) expect(await run([rest], { check })).toEqual(failure);
  expect(await logIn()).toBe('accepted');

  for (const check of [true, false])
    expect(await run([rest, authorizedKeysAbsent('ada', [key])], { check })).toEqual([]);
  expect([await run([rest]), await logIn()]).toEqual([[], 'refused']);
});

it("a list spares another tool's key, one of another role, an accepted one and those of a removed user", async () => {
  const host = await machine();
  const [foreign, moved, kept] = ['foreign', 'moved', 'kept'].map((name) => publicKey(name));
  const run = await playbookOn(host, [`key ${fingerprintOf(kept)} of ada`]);
  const bob = [user('bob'), authorizedKeys('bob', [other]), authorizedKeys('bob', [other], { path: '/srv/keys/bob' })];
  expect(await run([[user('ada'), authorizedKeys('ada', [moved, kept]), bob]])).toEqual([]);
  await host.sh(sh`echo ${foreign} >>/home/ada/.ssh/authorized_keys`);

  expect(
    await run([[user('ada'), authorizedKeys('ada', []), userAbsent('bob')], authorizedKeys('ada', [moved])]),
  ).toEqual([]);
  expect(await host.sh(sh`wc -l </home/ada/.ssh/authorized_keys`)).toBe('3');
});

it('a list spares a key that another playbook declares', async () => {
  const host = await machine();
  await playbookOn(host);
  const run = await createProject();
  const runAs = (name: string, keys: string[]) =>
    run(bookOf([role('keys', user('ada'), authorizedKeys('ada', keys))], name));
  for (const name of ['site', 'admins']) await runAs(name, [other]);

  expect(await runAs('site', [])).toMatchObject({ exitCode: 0, failures: [] });
  expect(await host.get('/home/ada/.ssh/authorized_keys')).toBe(`${other}\n`);
});

it('keys that sshd ignores fail the host, unless a later step, a Match block or a lock explains that', async () => {
  const { host, key } = await withSshd();
  const run = await playbookOn(host);
  const keys = authorizedKeys('ada', [key]);
  const config = '/etc/ssh/sshd_config';
  const disable = () => host.sh(sh`sed -i '1i PubkeyAuthentication no' ${config}`);

  await disable();
  expect(await run([keys])).toEqual(containing('PubkeyAuthentication is off'));
  expect(await run([keys, user('ada', { locked: true })])).toEqual([]);
  const enable = k.command('enable', {
    unless: sh`! grep -q '^PubkeyAuthentication no' ${config}`,
    run: sh`sed -i 1d ${config}`,
  });
  expect(await run([keys, enable])).toEqual([]);

  await disable();
  await host.sh(sh`printf 'Match Address 10.8.*\nPubkeyAuthentication yes\n' >>${config}`);
  expect(await run([keys])).toEqual([]);

  await host.sh(sh`sed -i '$d' ${config}; mount --bind /dev/null /usr/sbin/sshd`);
  expect(await run([keys]), 'without sshd').toEqual([]);
});

it('a missing shell and a primary group fail the host, unless a later role repairs them', async () => {
  const host = await machine();
  const run = await playbookOn(host);
  const ada = user('ada', { shell: '/srv/zsh' });
  expect(await run([ada])).toEqual(containing('[user-shell-missing]'));
  expect(await run([ada, k.symlink('/srv/zsh', '/bin/sh')])).toEqual([]);
  for (const shell of ['/opt/nologin', '/nonexistent']) expect(await run([user('ada', { shell })])).toEqual([]);

  const leave = k.membershipAbsent('ada', 'ada');
  expect(await run([leave])).toEqual(containing('[primary-group-stays]'));
  expect(await run([leave, user('ada', { group: 'users' })])).toEqual([]);
});

it('a busy user fails the host after the other revocations, and is removed once a later role ends its processes', async () => {
  const unit = '[Service]\nType=exec\nUser=al\nExecStart=/bin/sleep 1000\n';
  const host = await machine('dash', await withSystemd({ '/etc/systemd/system/work.service': unit }));
  await host.sh(sh`useradd -l -M -u 4120 al; useradd -l -M -u 4121 bo; systemctl start work`);
  const run = await playbookOn(host);
  const listUsers = () => host.sh(sh`getent passwd al bo | cut -d : -f 1`);

  expect(await run([userAbsent('al'), userAbsent('bo')])).toEqual(containing('[user-not-removed]'));
  expect(await run([userAbsent('al', { endProcesses: false })])).toEqual([]);
  expect(await listUsers()).toBe('al');

  expect(await run([userAbsent('al'), k.service('work', { running: false })])).toEqual([]);
  expect(await listUsers()).toBe('');
});
