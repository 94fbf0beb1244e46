import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { connect } from '../../../lib/connection/index.ts';
import { secret } from '../../../lib/core/secret.ts';
import { sh } from '../../../lib/script/sh.ts';
import { password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';

/** What administrators write into sudoers, and what they have in place of sudo. */

const [odd, onTerminal] = ['kv-odd', 'kv-terminal'];
const prepare = `
for user in ${odd} ${onTerminal}; do id $user >/dev/null 2>&1 || useradd --create-home --shell /bin/sh $user; done
printf '%s:%s\\n' ${odd} "$PASSWORD" | chpasswd && usermod --password '*' ${onTerminal}
umask 0337
cat >/etc/sudoers.d/kv-odd <<'END'
Defaults:${odd} use_pty, log_output, iolog_dir=/run/kv-odd, lecture=always, insults, timestamp_timeout=0, !set_home
Defaults:${odd} passprompt="Passwort von %u: ", badpass_message="Leider falsch", secure_path="/bin:/usr/bin", umask=0077
Defaults:${onTerminal} requiretty
${odd} ALL=(ALL) ALL
${onTerminal} ALL=(ALL) NOPASSWD: ALL
END
`;

let sshd: Sshd;
beforeAll(async () => {
  prepareMachine();
  const run = spawnSync('sh', ['-euc', prepare], { encoding: 'utf8', env: { ...process.env, PASSWORD: password } });
  if (run.status !== 0) throw new Error(run.stderr);
  sshd = await startSshd();
}, 300_000);
afterAll(async () => {
  await sshd.remove();
  rmSync('/run/kv-odd', { recursive: true, force: true });
});

it('a terminal of its own, a log, a lecture, a question in German: bytes arrive as they were', async () => {
  const target = sshd.target({ user: odd }, { method: 'auto', password: secret(password) });
  const session = await connect(target);
  const bytes = Buffer.from(Array.from({ length: 200_000 }, (_, i) => i % 256));
  const [back, own] = await session.run([sh`cat`, sh`id -un; echo "$HOME"; umask; command -v sshd`], { stdin: bytes });
  expect(back?.stdout.equals(bytes)).toBe(true);
  expect(String(own?.stdout)).toBe('root\n/root\n0022\n/usr/sbin/sshd\n');
  await session.close();
});

it('a wrong password there', async () => {
  const failed = connect(sshd.target({ user: odd }, { method: 'auto', password: secret('wrong') }));
  await expect(failed).rejects.toThrow('sudo refused the password');
});

it('requiretty is refused', async () => {
  await expect(connect(sshd.target({ user: onTerminal }))).rejects.toMatchObject({
    message: 'n1: sudo wants a terminal',
    details: { fix: expect.stringContaining('requiretty') },
  });
});

it.each([
  ['no sudo', undefined, 'there is no sudo on the host'],
  ['doas by the name of sudo', '/usr/bin/doas', 'what is called sudo on the host is doas'],
])('%s is refused', async (_, program, message) => {
  const folder = join(sshd.folder, program === undefined ? 'none' : 'doas');
  mkdirSync(folder);
  for (const name of ['sh', 'id']) symlinkSync(`/bin/${name}`, join(folder, name));
  if (program !== undefined) symlinkSync(program, join(folder, 'sudo'));
  const without = await startSshd({ config: `SetEnv PATH=${folder}` });
  const failed = connect(without.target({ user: users.trusted }));
  await expect(failed).rejects.toMatchObject({
    message: expect.stringContaining(message),
    details: { fix: expect.stringContaining('doas is not enough') },
  });
  await without.remove();
});
