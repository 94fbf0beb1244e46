/* evidence
needs: no lab
covers: [lib/connection]
proves:
  OpenSSH as the transport: hosts without a cluster
*/

import { spawn } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { connect, findLockedKeys } from '../../../lib/connection/index.ts';
import { answerPrompt } from '../../../lib/connection/openssh/arguments.ts';
import { secret } from '../../../lib/core/secret.ts';
import { descendants, keygen, password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { fingerprintOf, logIn, newPath, run, startAgent } from './key-setup.ts';

// No test here sets a transport unless it says so.

let sshd: Sshd;
let authority: string;
/** A key that the server accepts only with its certificate. */
let certified: string;

const publicKey = (file: string): string => readFileSync(`${file}.pub`, 'utf8');
const writeFile = (name: string, text: string): string => {
  const file = newPath(sshd, name);
  writeFileSync(file, text, { mode: 0o700 });
  return file;
};

beforeAll(async () => {
  prepareMachine();
  const first = await startSshd();
  authority = join(first.folder, 'ca');
  certified = join(first.folder, 'certified');
  for (const file of [authority, certified]) keygen('ed25519', file);
  const hostKey = join(first.folder, 'host_ed25519');
  run('ssh-keygen', '-s', authority, '-I', 'user', '-n', 'root', `${certified}.pub`);
  run('ssh-keygen', '-s', authority, '-I', 'host', '-h', '-n', '127.0.0.1', `${hostKey}.pub`);
  const config = join(first.folder, 'sshd_config');
  writeFileSync(
    config,
    `TrustedUserCAKeys ${authority}.pub\nHostCertificate ${hostKey}-cert.pub\n${readFileSync(config, 'utf8')}`,
  );
  await first.stop();
  await first.start();
  sshd = first;
}, 300_000);
afterAll(() => sshd.remove());

describe('OpenSSH is chosen for', () => {
  it('a user certificate beside the key, also through a bastion', async () => {
    const expected = { user: 'root', keys: fingerprintOf(certified), transport: 'openssh' };
    expect(await logIn(sshd, '', { identity: certified })).toEqual(expected);
    expect(
      await logIn(sshd, '', {
        identity: certified,
        jump: `localhost:${sshd.port}`,
        bastion: { hostKeys: 'accept-new' },
      }),
    ).toEqual(expected);
  });

  it('a user certificate in the agent', async () => {
    const agent = await startAgent(sshd, [certified]);
    expect((await logIn(sshd, `IdentityAgent ${agent}`)).transport).toBe('openssh');
    expect((await logIn(sshd, `IdentityAgent ${agent}`, { identity: sshd.key })).transport).toBe('node-ssh');
    // The inventory's key is tried first, and is rejected.
    expect((await logIn(sshd, `IdentityAgent ${agent}`, { identity: authority })).transport).toBe('openssh');
  });

  it('CertificateFile in ssh.options', async () => {
    const identity = newPath(sshd, 'copy');
    copyFileSync(certified, identity);
    const options = [`CertificateFile=${certified}-cert.pub`];
    expect((await logIn(sshd, '', { identity, options })).transport).toBe('openssh');
  });

  it('a host certificate, unless its authority is revoked', async () => {
    const trusted = `@cert-authority * ${publicKey(authority)}`;
    const login = await logIn(sshd, '', { identity: sshd.key, knownHosts: writeFile('known', trusted) });
    expect(login.transport).toBe('openssh');
    const knownHosts = writeFile('known', `${trusted}@revoked * ${publicKey(authority)}`);
    await expect(logIn(sshd, '', { identity: sshd.key, knownHosts })).rejects.toThrow('host key is revoked');
  });

  it('RevokedHostKeys', async () => {
    const lines = `RevokedHostKeys ${writeFile('revoked', `${sshd.hostKey}\n`)}`;
    await expect(logIn(sshd, lines, { identity: sshd.key })).rejects.toThrow('host key is revoked');
  });

  it.each([
    ['a ProxyCommand', () => 'ProxyCommand socat - TCP:%h:%p'],
    ['BindAddress', () => 'BindAddress 127.0.0.1'],
    ['a MAC that ssh2 lacks', () => 'MACs umac-128-etm@openssh.com\nCiphers aes128-ctr'],
    [
      'KnownHostsCommand',
      () => `UserKnownHostsFile ${sshd.folder}/none\nKnownHostsCommand /bin/cat ${sshd.knownHosts}`,
    ],
    [
      'a ProxyCommand beside settings for interactive use',
      () =>
        'ProxyCommand socat - TCP:%h:%p\nRemoteCommand exit\nRequestTTY force\nBatchMode yes\nLogLevel QUIET\nControlPersist 60\nForkAfterAuthentication yes',
    ],
  ])('%s', async (_, lines) => {
    expect((await logIn(sshd, lines(), { identity: sshd.key })).transport).toBe('openssh');
  });

  it('a key that is encrypted with a cipher that ssh2 lacks', async () => {
    const identity = newPath(sshd, 'chacha');
    copyFileSync(sshd.key, identity);
    run(
      'ssh-keygen',
      '-p',
      '-a',
      '1',
      '-Z',
      'chacha20-poly1305@openssh.com',
      '-P',
      '',
      '-N',
      'open-sesame',
      '-f',
      identity,
    );
    expect((await logIn(sshd, '', { identity, passphrase: secret('open-sesame') })).transport).toBe('openssh');
  });

  it('a server with only a post-quantum key exchange', async () => {
    const server = await startSshd({ config: 'KexAlgorithms sntrup761x25519-sha512@openssh.com' });
    onTestFinished(() => server.remove());
    expect((await logIn(server, '', { identity: server.key })).transport).toBe('openssh');
    await expect(logIn(server, '', { identity: server.key, transport: 'node-ssh' })).rejects.toMatchObject({
      details: { fix: expect.stringContaining('set ssh.transport to auto') },
    });
  });

  it("the user's own ControlMaster, which stays open", async () => {
    const socket = newPath(sshd, 'mux');
    const args = [
      '-F',
      '/dev/null',
      '-MN',
      '-S',
      socket,
      '-i',
      sshd.key,
      '-o',
      `UserKnownHostsFile=${sshd.knownHosts}`,
    ];
    const master = spawn('ssh', [...args, '-p', String(sshd.port), '127.0.0.1'], { stdio: 'ignore' });
    onTestFinished(() => void master.kill());
    await expect.poll(() => existsSync(socket)).toBe(true);
    expect((await logIn(sshd, `ControlPath ${socket}`)).transport).toBe('openssh');
    expect(master.exitCode).toBeNull();
    await expect(logIn(sshd, `ControlPath ${socket}-none`)).rejects.toThrow('authentication failed');
  });
});

describe('the OpenSSH transport', () => {
  it('keeps the password out of arguments and the environment', async () => {
    const ssh = { port: sshd.port, knownHosts: sshd.knownHosts, user: users.asking, password: secret(password) };
    const become = { method: 'sudo', password: secret(password) } as const;
    const session = await connect({ ...sshd.target(), ssh: { ...ssh, transport: 'openssh' }, become });
    onTestFinished(() => session.close());
    const texts = descendants(process.pid).flatMap((pid) =>
      ['cmdline', 'environ'].map((name) => run('sh', '-c', `cat /proc/${pid}/${name} 2>/dev/null; true`)),
    );
    expect(texts.join()).toContain('KONVERGE_SSH_MARKER');
    expect(texts.join()).not.toContain('right-Horse');
  });

  it('explains MaxSessions 0', async () => {
    const server = await startSshd({ config: 'MaxSessions 0' });
    onTestFinished(() => server.remove());
    await expect(connect(server.target({ transport: 'openssh' }))).rejects.toThrow('refused to open a session');
  });

  it('shows why ssh ignores a key', async () => {
    const identity = writeFile('open', readFileSync(sshd.key, 'utf8'));
    chmodSync(identity, 0o644);
    await expect(logIn(sshd, '', { identity, transport: 'openssh' })).rejects.toMatchObject({
      details: { said: expect.stringContaining('bad permissions') },
    });
  });

  it('refuses to accept a new key that it cannot record', async () => {
    const ssh = { knownHosts: `${sshd.key}/known`, hostKeys: 'accept-new', transport: 'openssh' } as const;
    await expect(connect(sshd.target(ssh))).rejects.toMatchObject({ code: 'Unreachable' });
  });

  it('is not selected by a misspelt name', async () => {
    vi.stubEnv('KONVERGE_SSH_TRANSPORT', 'ssh');
    await expect(connect(sshd.target())).rejects.toMatchObject({ code: 'BadInput' });
  });
});

describe('a PIN', () => {
  /** Puts a stub of ssh first in PATH that asks for a PIN through the real helper, records the answer and fails. */
  function stubSsh(prompt: string, message: string): string {
    const answers = newPath(sshd, 'answers');
    const stub = join(sshd.folder, 'ssh');
    const body = `case $1 in -G) exec /usr/bin/ssh "$@" ;; esac\n"$SSH_ASKPASS" "${prompt}" >>${answers}\necho "${message}" >&2\nexit 255`;
    writeFileSync(stub, `#!/bin/sh\n${body}\n`, { mode: 0o755 });
    onTestFinished(() => rmSync(stub));
    vi.stubEnv('PATH', `${sshd.folder}:${process.env['PATH']}`);
    vi.stubEnv('SSH_ASKPASS', '');
    return answers;
  }

  it('that the token rejects is sent once for all hosts', async () => {
    const answers = stubSsh("Enter PIN for 'token': ", 'PKCS#11 login failed: PIN incorrect');
    const lines = `PKCS11Provider ${newPath(sshd, 'provider')}`;
    const options = { askPassphrase: () => Promise.resolve(secret('pin-1234')) };
    const outcomes = await Promise.all([1, 2, 3].map(() => logIn(sshd, lines, {}, options).catch(String)));
    expect(outcomes).toEqual(Array(3).fill(expect.stringContaining('rejected the PIN')));
    expect(readFileSync(answers, 'utf8')).toBe('pin-1234\n');
  });

  it("of a FIDO key comes from the user's SSH_ASKPASS, or stops the login", async () => {
    const answers = stubSsh('Enter PIN for ED25519-SK key /k: ', 'failed');
    await expect(logIn(sshd, '', { transport: 'openssh' })).rejects.toThrow('ssh asked for input');
    vi.stubEnv('SSH_ASKPASS', writeFile('askpass', '#!/bin/sh\necho 4321\n'));
    await expect(logIn(sshd, '', { transport: 'openssh' })).rejects.toThrow('failed');
    expect(readFileSync(answers, 'utf8')).toBe('4321\n');
  });

  it('of a token is prompted for before the run', async () => {
    const keys = await findLockedKeys([sshd.target()], { sshConfig: writeFile('config', 'PKCS11Provider /p.so') });
    expect(keys).toMatchObject([{ file: '/p.so', isToken: true }]);
  });
});

it.each([
  ["me@h's password: ", '', '=pass-word'],
  ['(me@h) Password: ', '/ask', '=pass-word'],
  ['(me@h) Verification code: ', '/ask', 'delegate'],
  ["(me@h) Enter passphrase for key '/k': ", '', '=pass-word'],
  ["Enter passphrase for key '/k': ", '', '=key-phrase'],
  ["Enter passphrase for key '/other': ", '/ask', 'skip'],
  ["Enter me@h's new password: ", '', undefined],
])('the prompt %s with SSH_ASKPASS=%s', (prompt, askpass, expected) => {
  vi.stubEnv('SSH_ASKPASS', askpass);
  const passphrases = [{ file: '/k', passphrase: secret('key-phrase') }];
  expect(answerPrompt(prompt, { password: secret('pass-word'), pin: undefined, passphrases })).toBe(expected);
});
