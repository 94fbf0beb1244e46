import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { connect, findLockedKeys, type Target } from '../../../lib/connection/index.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { SshSettings } from '../../../lib/inventory/types.ts';
import { sh } from '../../../lib/script/sh.ts';
import { keygen, kill, prepareMachine, type Sshd, startSshd } from '../../support/sshd.ts';

let sshd: Sshd;
let folder: string;
let agent: { readonly socket: string; readonly pid: number };
const inherited = process.env['SSH_AUTH_SOCK'];

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
  folder = mkdtempSync(join(tmpdir(), 'konverge-locked-'));
  spawnSync('cp', [sshd.key, join(folder, 'locked')]);
  spawnSync('ssh-keygen', ['-p', '-P', '', '-N', 'open-sesame', '-f', join(folder, 'locked')]);
  keygen('rsa', join(folder, 'pem'), 'open-sesame');
  spawnSync('ssh-keygen', ['-p', '-m', 'PEM', '-P', 'open-sesame', '-N', 'open-sesame', '-f', join(folder, 'pem')]);
  keygen('ed25519', join(folder, 'open'));
  const socket = join(folder, 'agent');
  const started = spawnSync('ssh-agent', ['-s', '-a', socket], { encoding: 'utf8' });
  agent = { socket, pid: Number(/SSH_AGENT_PID=(\d+)/.exec(started.stdout)?.[1]) };
  delete process.env['SSH_AUTH_SOCK'];
}, 300_000);
afterEach(() => {
  spawnSync('ssh-add', ['-q', '-D'], { env: { ...process.env, SSH_AUTH_SOCK: agent.socket } });
  delete process.env['SSH_AUTH_SOCK'];
});
afterAll(async () => {
  if (inherited !== undefined) process.env['SSH_AUTH_SOCK'] = inherited;
  kill(agent.pid);
  await sshd.remove();
  rmSync(folder, { recursive: true });
});

let configs = 0;
function writeConfig(text: string): string {
  const file = join(folder, `config${configs++}`);
  writeFileSync(file, text);
  return file;
}
const target = (ssh: SshSettings = {}, address = 'h.example'): Target => ({
  name: address,
  address,
  ssh,
  become: { method: 'none' },
});
const findLockedFiles = async (targets: readonly Target[], config = ''): Promise<readonly string[]> =>
  (await findLockedKeys(targets, { sshConfig: writeConfig(config) })).map(({ file }) => file.replace(`${folder}/`, ''));
const addToAgent = (key: string): void => {
  process.env['SSH_AUTH_SOCK'] = agent.socket;
  expect(spawnSync('ssh-add', ['-q', key], { env: process.env }).status).toBe(0);
};

it('lists each encrypted key once, from the inventory, ssh_config and bastions', async () => {
  const identity = join(folder, 'locked');
  expect(await findLockedFiles([target({ identity }), target({ identity }, 'other')])).toEqual(['locked']);
  expect(await findLockedFiles([target()], `IdentityFile ${folder}/pem\nIdentityFile ${folder}/open`)).toEqual(['pem']);
  const bastions = `Host jump\n IdentityFile ${folder}/pem\n ProxyJump none\nHost *\n IdentityFile ${folder}/open`;
  expect(await findLockedFiles([target({ jump: 'jump' })], bastions)).toEqual(['pem']);
  expect(await findLockedFiles([target({ jump: 'one,jump' })], bastions)).toEqual(['pem']);
});

it('terminates on a bastion cycle', async () => {
  const config = `Host a\n ProxyJump b\nHost b\n ProxyJump a\nHost *\n IdentityFile ${folder}/locked`;
  expect(await findLockedFiles([target({}, 'a')], config)).toEqual(['locked']);
});

it('omits keys that need no prompt', async () => {
  const identity = join(folder, 'locked');
  expect(await findLockedFiles([target({ identity, passphrase: secret('open-sesame') })])).toEqual([]);
  expect(await findLockedFiles([target({ identity, password: secret('of-the-login') })])).toEqual([]);
  expect(await findLockedFiles([target({ identity: join(folder, 'open') })])).toEqual([]);
  expect(await findLockedFiles([target({ identity: '/nowhere' })])).toEqual([]);
  addToAgent(sshd.key);
  // The agent holds this key, but not the next one.
  expect(await findLockedFiles([target({ identity })])).toEqual([]);
  expect(await findLockedFiles([target({ identity: join(folder, 'pem') })])).toEqual(['pem']);
});

it('lists a key if ssh only ignores UseKeychain', async () => {
  const config = `IgnoreUnknown UseKeychain\nUseKeychain yes\nIdentityFile ${folder}/locked`;
  expect(await findLockedFiles([target()], config)).toEqual(['locked']);
});

it('skips the default keys if another credential is available', async () => {
  const home = join(folder, '.ssh/id_ed25519');
  const config = (extraLines: string) => `IdentityFile ${home}\n${extraLines}`;
  spawnSync('install', ['-D', '-m', '600', join(folder, 'locked'), home]);
  const originalHome = process.env['HOME'];
  process.env['HOME'] = folder;
  try {
    expect(await findLockedFiles([target()], config(''))).toEqual(['.ssh/id_ed25519']);
    expect(await findLockedFiles([target()], config(`IdentityFile ${folder}/open`))).toEqual([]);
    addToAgent(join(folder, 'open'));
    expect(await findLockedFiles([target()], config(''))).toEqual([]);
  } finally {
    process.env['HOME'] = originalHome;
  }
});

it.each(['locked', 'pem'])('%s: accepts only the correct passphrase', async (name) => {
  const [key] = await findLockedKeys([target({ identity: join(folder, name) })], { sshConfig: writeConfig('') });
  expect(await key?.acceptsPassphrase(secret('open-sesame'))).toBe(true);
  expect(await key?.acceptsPassphrase(secret('open-sesam'))).toBe(false);
  expect(await key?.acceptsPassphrase(secret(''))).toBe(false);
});

it('logs in with the inventory passphrase, and reports a wrong one', async () => {
  const identity = join(folder, 'locked');
  const session = await connect(sshd.target({ identity, passphrase: secret('open-sesame') }));
  const [result] = await session.run([sh`id -un`]);
  await session.close();
  expect(String(result?.stdout)).toBe('root\n');
  await expect(connect(sshd.target({ identity, passphrase: secret('wrong-canary') }))).rejects.toMatchObject({
    code: 'Unreachable',
    message: `incorrect passphrase for the key file ${identity}`,
  });
});
