import { chmod } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../../lib/connection/index.ts';
import { asKonvergeError, isUnreachable } from '../../../lib/core/errors.ts';
import { secret } from '../../../lib/core/secret.ts';
import { sh } from '../../../lib/script/sh.ts';
import { password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { stubCommands } from '../../support/stub-commands.ts';
import { sudoRs } from './sudo-rs.ts';

const correctPassword = secret(password);

beforeAll(prepareMachine, 300_000);

describe.each([
  { program: 'sudo', folder: () => '/usr/bin' },
  { program: 'sudo-rs', folder: sudoRs },
])('becoming root with $program', ({ folder }) => {
  let sshd: Sshd;
  beforeAll(async () => {
    sshd = await startSshd({ config: `SetEnv PATH=${folder()}:/usr/bin:/bin` });
  }, 300_000);
  afterAll(() => sshd.remove());

  it.each([
    ['root, without sudo', 'root', { method: 'auto' }, 'root'],
    ['root, with sudo configured', 'root', { method: 'sudo', password: correctPassword }, 'root'],
    ['sudo without a password', users.trusted, { method: 'auto' }, 'root'],
    ['a password that sudo does not ask for', users.trusted, { method: 'sudo', password: correctPassword }, 'root'],
    ['sudo with the password', users.asking, { method: 'auto', password: correctPassword }, 'root'],
    ['method none, as the login user', users.plain, { method: 'none' }, users.plain],
  ] as const)('opens a shell: %s', async (_, user, become, expected) => {
    const session = await connect(sshd.target({ user }, become));
    const [identity, processes, home, connection] = await session.run([
      sh`id -un; pwd; echo $LC_ALL`,
      sh`cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' ' '`,
      sh`echo "$HOME"`,
      sh`echo "$KONVERGE_LOGIN_CONNECTION"`,
    ]);
    expect(String(identity?.stdout)).toBe(`${expected}\n/\nC\n`);
    expect(String(connection?.stdout)).toMatch(new RegExp(`^127\\S+ \\d+ \\S+ ${sshd.port}\n$`));
    expect(String(processes?.stdout)).not.toContain('right-Horse');
    expect(String(home?.stdout)).toBe(expected === 'root' ? '/root\n' : `/home/${expected}\n`);
    await session.close();
  });

  it.each([
    [
      'a wrong password',
      users.asking,
      { method: 'sudo', password: secret('wrong-Horse') },
      /rejected the password/,
      /become.password/,
    ],
    ['a missing password', users.asking, { method: 'auto' }, /requires a password/, /NOPASSWD/],
    [
      'a user without sudo rights',
      users.plain,
      { method: 'auto', password: correctPassword },
      /does not allow/,
      /sudoers/,
    ],
  ] as const)('%s fails with a fix instead of hanging', async (_, user, become, message, fix) => {
    const failed = connect(sshd.target({ user }, become), { becomeTimeoutMs: 8000 });
    await expect(failed).rejects.toMatchObject({
      code: 'BecomeFailed',
      message: expect.stringMatching(message),
      details: { place: { host: 'n1' }, fix: expect.stringMatching(fix), touched: false },
    });
  });
});

describe('a login without a root shell', () => {
  it.each([
    ['a menu in place of a shell', 'ForceCommand echo only menus here; exit 1', { said: 'only menus here' }],
    ['a server that opens no session', 'MaxSessions 0', { fix: expect.stringContaining('MaxSessions') }],
  ])('%s makes the host unreachable, with details', async (_, config, details) => {
    const server = await startSshd({ config });
    const error = asKonvergeError(await connect(server.target()).catch((reason: unknown) => reason));
    await server.remove();
    expect(isUnreachable(error, 'n1')).toBe(true);
    expect(error).toMatchObject({ details: { ...details, touched: false } });
  });

  it.each([
    ['ubuntu', 'exit 142', "set ssh.user to 'ubuntu'"],
    ['rocky', 'sleep 10;exit 142', "set ssh.user to 'rocky'"],
    ['NONE', 'exit 142', "set ssh.user to the image's login user"],
  ])("advises ssh.user for cloud-init's refusal that names %s, and ends with %s", async (user, end, fix) => {
    const refusal = `Please login as the user "${user}" rather than the user "root".`;
    const sshd = await startSshd({ config: `ForceCommand echo '${refusal}';echo;${end}` });
    onTestFinished(() => sshd.remove());
    await expect(connect(sshd.target(), { becomeTimeoutMs: 5000 })).rejects.toMatchObject({
      details: { said: refusal, fix: expect.stringContaining(fix) },
    });
  });

  it('names an expired password', async () => {
    const user = 'kv-expired';
    const sshd = await startSshd({ config: 'UsePAM yes', accounts: [{ name: user, isPasswordExpired: true }] });
    onTestFinished(() => sshd.remove());
    await expect(connect(sshd.target({ user }))).rejects.toMatchObject({
      message: 'n1: the password of the login user has expired',
      details: { fix: expect.stringContaining('set a new password') },
    });
  });

  it('times out if a stub of sudo does not respond', async () => {
    const stubs = await stubCommands({ sudo: 'exec cat >/dev/null' });
    await chmod(stubs, 0o755);
    const sshd = await startSshd({ config: `SetEnv PATH=${stubs}:/usr/bin:/bin` });
    onTestFinished(() => sshd.remove());
    const failed = connect(sshd.target({ user: users.asking }, { method: 'sudo', password: correctPassword }), {
      becomeTimeoutMs: 3000,
    });
    await expect(failed).rejects.toMatchObject({
      code: 'BecomeFailed',
      message: expect.stringMatching(/within 3 s/),
    });
  });
});
