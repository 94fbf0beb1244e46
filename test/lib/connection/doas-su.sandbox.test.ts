import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../../lib/connection/index.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { BecomeSettings, SshSettings } from '../../../lib/inventory/types.ts';
import { asUser } from '../../../lib/resources/exec-options.ts';
import { sh } from '../../../lib/script/sh.ts';
import { isRunning, password, prepareMachine, startSshd, users } from '../../support/sshd.ts';
import { machine } from '../resources/machine.ts';
import { fingerprintOf, startAgent } from './key-setup.ts';
import { describeTransports } from './transports.ts';

beforeAll(prepareMachine, 300_000);

const su = { method: 'su', password: secret(password) } as const;

/** Starts sshd in a sandbox with its own doas.conf and root password. */
async function startHost(config = '') {
  const box = await machine();
  await box.put('/etc/doas.conf', `permit nopass ${users.trusted} as root\npermit ${users.asking}\n`);
  // Other tests look for the password in the arguments of all processes.
  await box.put('/etc/new-password', `root:${password}\n`, 0o600);
  await box.sh(sh`mkdir /run/sshd; chpasswd </etc/new-password`);
  const sshd = await startSshd({ config, wrap: box.environment.wrap });
  onTestFinished(() => sshd.remove());
  const open = async (user: string, become: BecomeSettings, ssh: SshSettings = {}) => {
    const session = await connect(sshd.target({ user, ...ssh }, become));
    onTestFinished(() => session.close());
    return session;
  };
  return { box, sshd, open };
}

describeTransports('doas and su', () => {
  it.each([{ method: 'doas' }, su] as const)('$method gives a root shell that can be interrupted', async (become) => {
    const session = await (await startHost()).open(users.trusted, become);
    const stdin = Buffer.alloc(100_000, '\0\r\n\x03\xff', 'latin1');
    const [copy, identity] = await session.run([sh`cat`, sh`echo "$(id -u) $HOME"`], { stdin });
    expect(copy?.stdout.equals(stdin)).toBe(true);
    expect(String(identity?.stdout)).toBe('0 /root\n');
    const [connection] = await session.run([sh`echo "$KONVERGE_LOGIN_CONNECTION"`]);
    expect(String(connection?.stdout)).toMatch(/^127\S+ \d+ \S+ \d+\n$/);
    const sleeping = session.run([sh`sleep 49.061`]).catch((error: unknown) => error);
    await expect.poll(() => isRunning('sleep 49.061')).toBe(true);
    await session.interrupt();
    expect(await sleeping).toMatchObject({ code: 'Interrupted' });
    expect(isRunning('sleep 49.061')).toBe(false);
  });
});

it('sudosu gives a root shell to a user whom sudo allows only su', async () => {
  const { box, open } = await startHost();
  await box.put('/etc/sudoers.d/only-su', `${users.plain} ALL=(root) NOPASSWD: /usr/bin/su -l root *\n`, 0o440);
  await expect(open(users.plain, { method: 'sudo' })).rejects.toMatchObject({ code: 'BecomeFailed' });
  const session = await open(users.plain, { method: 'sudosu' });
  const [identity] = await session.run([sh`echo "$(id -u) $HOME \${KONVERGE_LOGIN_CONNECTION%% *}"`]);
  expect(String(identity?.stdout)).toBe('0 /root 127.0.0.1\n');
});

it.each([
  ['doas requires a password', users.asking, { ...su, method: 'doas' }],
  ['doas does not allow this user', users.plain, { method: 'doas' }],
  ['su requires a password', users.plain, { method: 'su' }],
  ['su rejected the password', users.plain, { method: 'su', password: secret('mistyped') }],
] as const)('reports that %s', async (message, user, become) => {
  await expect((await startHost()).open(user, become)).rejects.toMatchObject({
    code: 'BecomeFailed',
    message: expect.stringContaining(message),
  });
});

describeTransports('agent forwarding', () => {
  const printSocket = sh`echo "\${SSH_AUTH_SOCK:-none}"`;

  it('lets root and the login user sign with every become method', async () => {
    const { sshd, open } = await startHost();
    const options = [`IdentityAgent=${await startAgent(sshd, [sshd.key])}`];
    const sign = sh`ssh-add -T ${`${sshd.key}.pub`} && ssh-add -l`;
    const signed = expect.stringContaining(fingerprintOf(sshd.key));
    for (const become of [{ method: 'sudo' }, { method: 'sudosu' }, { method: 'doas' }, su] as const) {
      const session = await open(users.trusted, become, { forwardAgent: true, options });
      // The shell that replaces a killed one has the agent too.
      await expect(session.run([sh`kill -9 $$`])).rejects.toMatchObject({ code: 'ConnectionLost' });
      const results = await session.run([sign, asUser(users.trusted, sign), asUser(users.plain, printSocket)]);
      expect(results.map(({ stdout }) => String(stdout))).toEqual([signed, signed, 'none\n']);
    }
  });

  it.each([
    ['only ssh_config asks for it', '', { options: ['ForwardAgent=yes'] }],
    ['the server forbids it', 'AllowAgentForwarding no', { forwardAgent: true, options: [] }],
    ['there is no agent', '', { forwardAgent: true, options: ['IdentityAgent=none'] }],
  ])('connects without it if %s', async (_, config, ssh) => {
    const { sshd, open } = await startHost(config);
    const options = [...ssh.options, `IdentityAgent=${await startAgent(sshd)}`];
    const [result] = await (await open('root', { method: 'auto' }, { ...ssh, options })).run([printSocket]);
    expect(String(result?.stdout)).toBe('none\n');
  });
});
