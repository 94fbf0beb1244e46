import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { connect } from '../../../lib/connection/index.ts';
import { secret } from '../../../lib/core/secret.ts';
import { sh } from '../../../lib/script/sh.ts';
import { password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';

/** Tests unusual sudoers settings and replacements for sudo. */

const [odd, onTerminal] = ['kv-odd', 'kv-terminal'];
const accounts = [
  {
    name: odd,
    hasPassword: true,
    sudoers: `Defaults:${odd} use_pty, log_output, iolog_dir=/run/kv-odd, lecture=always, insults, timestamp_timeout=0, !set_home
Defaults:${odd} passprompt="Passwort von %u: ", badpass_message="Leider falsch", secure_path="/bin:/usr/bin", umask=0077
${odd} ALL=(ALL) ALL`,
  },
  { name: onTerminal, sudoers: `Defaults:${onTerminal} requiretty\n${onTerminal} ALL=(ALL) NOPASSWD: ALL` },
];

let sshd: Sshd;
beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd({ accounts, ownRun: true });
}, 300_000);
afterAll(() => sshd.remove());

it('bytes pass unchanged with use_pty, I/O logging, a lecture and a localized prompt', async () => {
  const target = sshd.target({ user: odd }, { method: 'auto', password: secret(password) });
  const session = await connect(target);
  const bytes = Buffer.from(Array.from({ length: 200_000 }, (_, i) => i % 256));
  const [echoed, environment] = await session.run([sh`cat`, sh`id -un; echo "$HOME"; umask; command -v sshd`], {
    stdin: bytes,
  });
  expect(echoed?.stdout.equals(bytes)).toBe(true);
  expect(String(environment?.stdout)).toBe('root\n/root\n0022\n/usr/sbin/sshd\n');
  await session.close();
});

it('a wrong password is detected with a localized prompt', async () => {
  const failed = connect(sshd.target({ user: odd }, { method: 'auto', password: secret('wrong') }));
  await expect(failed).rejects.toThrow('sudo rejected the password');
});

it('requiretty is refused', async () => {
  await expect(connect(sshd.target({ user: onTerminal }))).rejects.toMatchObject({
    message: 'n1: sudo requires a terminal',
    details: { fix: expect.stringContaining('requiretty') },
  });
});

it.each([
  ['a host without sudo', undefined, 'sudo is not installed'],
  ['doas installed as sudo', '/usr/bin/doas', 'alias for doas'],
])('%s is refused', async (_, program, message) => {
  const folder = join(sshd.folder, program === undefined ? 'none' : 'doas');
  mkdirSync(folder);
  for (const name of ['sh', 'id']) symlinkSync(`/bin/${name}`, join(folder, name));
  if (program !== undefined) symlinkSync(program, join(folder, 'sudo'));
  const server = await startSshd({ config: `SetEnv PATH=${folder}` });
  const failed = connect(server.target({ user: users.trusted }));
  await expect(failed).rejects.toMatchObject({
    message: expect.stringContaining(message),
    details: { fix: expect.stringContaining('install sudo') },
  });
  await server.remove();
});
