import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { type ConnectOptions, connect, type Target } from '../../../lib/connection/index.ts';
import { createAuthHandler } from '../../../lib/connection/ssh/client.ts';
import { parseSettings } from '../../../lib/connection/ssh/config.ts';
import { type Credential, loadCredentials } from '../../../lib/connection/ssh/credentials.ts';
import { buildSshHost, parseJump, type SshHost } from '../../../lib/connection/ssh/host.ts';
import { isEncrypted } from '../../../lib/connection/ssh/key-file.ts';
import { isDroppedBeforeHandshake, toLoginError } from '../../../lib/connection/ssh/login-error.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { SshSettings } from '../../../lib/inventory/types.ts';
import { sh } from '../../../lib/script/sh.ts';
import { freePort, keygen, kill, password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { describeTransports } from './transports.ts';

let sshd: Sshd;
let folder: string;
const agentSocket = process.env['SSH_AUTH_SOCK'];

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
  folder = mkdtempSync(join(tmpdir(), 'konverge-login-'));
  keygen('ed25519', join(folder, 'stranger'));
  spawnSync('cp', [sshd.key, join(folder, 'locked')]);
  spawnSync('ssh-keygen', ['-p', '-P', '', '-N', 'open-sesame', '-f', join(folder, 'locked')]);
  delete process.env['SSH_AUTH_SOCK'];
}, 300_000);
afterEach(() => {
  delete process.env['SSH_AUTH_SOCK'];
});
afterAll(async () => {
  if (agentSocket !== undefined) process.env['SSH_AUTH_SOCK'] = agentSocket;
  await sshd.remove();
  rmSync(folder, { recursive: true });
});

let files = 0;
const config = (text: string): string => {
  const file = join(folder, `ssh_config${files++}`);
  writeFileSync(file, `${text}\nUserKnownHostsFile ${sshd.knownHosts}\n`);
  return file;
};
const attempt = async (target: Target, options: ConnectOptions = {}): Promise<string> => {
  const session = await connect(target, options);
  const [result] = await session.run([sh`id -un`]);
  await session.close();
  return String(result?.stdout).trim();
};
const toHost = (text: string, settings: SshSettings): SshHost =>
  buildSshHost(parseSettings(`${text}\nuser me`), { name: 'n', settings, configFile: '' });
/** Returns a target without inventory settings. */
const bare = (address: string): Target => ({ name: 'n1', address, ssh: {}, become: { method: 'none' } });

describeTransports('logging in', () => {
  it('uses HostName, Port, User and IdentityFile from ssh_config', async () => {
    const text = `Host alias\n HostName 127.0.0.1\n Port ${sshd.port}\n User ${users.plain}\n IdentityFile ${sshd.key}`;
    expect(await attempt(bare('alias'), { sshConfig: config(`${text}\nHost *`) })).toBe(users.plain);
  });

  it('prefers inventory settings to ssh_config', async () => {
    const sshConfig = config(`Host 127.0.0.1\n Port 1\n User nobody\n IdentityFile /nowhere\nHost *`);
    expect(await attempt(sshd.target(), { sshConfig })).toBe('root');
  });

  it('defaults to root', async () => {
    const sshConfig = config(`Port ${sshd.port}\nIdentityFile ${sshd.key}`);
    expect(await attempt(bare('127.0.0.1'), { sshConfig })).toBe('root');
  });

  it('uses a password', async () => {
    const sshConfig = config('');
    const ssh = { port: sshd.port, user: users.asking, password: secret(password) };
    expect(await attempt({ ...bare('127.0.0.1'), ssh }, { sshConfig })).toBe(users.asking);
  });

  it('uses the agent from the environment or ssh_config, and skips a dead one', async () => {
    const socket = join(folder, `agent${files++}`);
    const started = spawnSync('ssh-agent', ['-s', '-a', socket], { encoding: 'utf8' });
    const pid = Number(/SSH_AGENT_PID=(\d+)/.exec(started.stdout)?.[1]);
    const env = { ...process.env, SSH_AUTH_SOCK: socket };
    expect(spawnSync('ssh-add', ['-q', sshd.key], { env }).status).toBe(0);
    const target = { ...bare('127.0.0.1'), ssh: { port: sshd.port, user: 'root' } };
    expect(await attempt(target, { sshConfig: config(`IdentityAgent ${socket}`) })).toBe('root');
    process.env['SSH_AUTH_SOCK'] = socket;
    expect(await attempt(target, { sshConfig: config('') })).toBe('root');
    kill(pid);
    expect(await attempt(target, { sshConfig: config(`IdentityFile ${sshd.key}`) })).toBe('root');
    await expect(attempt(target, { sshConfig: config('') })).rejects.toThrow(/agent at .* is not responding/);
  });

  it('uses an encrypted key if the passphrase is provided', async () => {
    const target = sshd.target({ identity: join(folder, 'locked') });
    const prompted: string[] = [];
    const askPassphrase = (file: string): Promise<ReturnType<typeof secret<string>>> => {
      prompted.push(file);
      return Promise.resolve(secret('open-sesame'));
    };
    expect(await attempt(target, { askPassphrase })).toBe('root');
    expect(prompted).toEqual([join(folder, 'locked')]);
    await expect(attempt(target)).rejects.toMatchObject({
      code: 'Unreachable',
      message: expect.stringMatching(/locked is encrypted and no passphrase/),
      details: { fix: `add it to the agent: ssh-add ${join(folder, 'locked')}` },
    });
  });

  it('decrypts a key once for all hosts, and only with the correct passphrase', async () => {
    const loadKey = async (passphrase: string): Promise<unknown> => {
      const settings = { identity: join(folder, 'locked'), passphrase: secret(passphrase) };
      const { usable } = await loadCredentials({ host: toHost('hostname h', settings), options: {} });
      return usable.map((credential) => credential.type === 'publickey' && credential.key)[0];
    };
    const key = await loadKey('open-sesame');
    expect(key).toMatchObject({ type: 'ssh-ed25519' });
    expect(await loadKey('open-sesame')).toBe(key);
    await expect(loadKey('another-word')).rejects.toThrow('incorrect passphrase');
  });

  it('lists the tried and skipped credentials on failure', async () => {
    const ssh = { identity: join(folder, 'stranger'), password: secret('wrong-password') };
    const sshConfig = config(`IdentityFile ${join(folder, 'locked')}`);
    await expect(attempt(sshd.target(ssh), { sshConfig })).rejects.toMatchObject({
      code: 'Unreachable',
      message: expect.stringMatching(
        /^n1: authentication failed for root \(tried: key .*stranger, (key .*locked, )?password; skipped: .*locked/,
      ),
      details: { fix: expect.stringContaining('~root/.ssh/authorized_keys'), touched: false, place: { host: 'n1' } },
    });
    const absent = attempt(sshd.target({ identity: join(folder, 'absent') }));
    await expect(absent).rejects.toMatchObject({ details: { fix: expect.stringContaining('ssh.identity') } });
  });

  it('fails immediately on a closed port', async () => {
    const port = await freePort();
    await expect(attempt(sshd.target({ port }))).rejects.toMatchObject({
      code: 'Unreachable',
      message: `n1: 127.0.0.1 port ${port} refused the connection`,
      details: { fix: expect.stringMatching(/ssh\.port.*rate limit/) },
    });
  });

  it('fails on a silent server and on one that closes the connection', async () => {
    const silentServer = createServer(() => undefined);
    const closingServer = createServer((socket) => socket.destroy());
    const ports = [await freePort(), await freePort()];
    silentServer.listen(ports[0], '127.0.0.1');
    closingServer.listen(ports[1], '127.0.0.1');
    const target = (port = 0): Target => ({ ...sshd.target({ port }), connectTimeoutMs: 300 });
    await expect(attempt(target(ports[0]))).rejects.toThrow(`port ${ports[0]} did not respond within 0.3 s`);
    await expect(attempt(target(ports[1]))).rejects.toThrow(`port ${ports[1]} closed the connection`);
    silentServer.close();
    closingServer.close();
  });

  it('rejects an ssh_config that ssh rejects', async () => {
    const sshConfig = config('NoSuchWord yes');
    await expect(attempt(sshd.target(), { sshConfig })).rejects.toMatchObject({
      code: 'BadInput',
      details: { said: expect.stringContaining('nosuchword') },
    });
  });
});

describe('authentication order', () => {
  const passwords: readonly Credential[] = (['password', 'keyboard-interactive'] as const).map((type) => ({
    type,
    label: type,
    password: secret('pass-word'),
  }));

  it('skips methods that the server does not accept, then stops', () => {
    const { next, tried } = createAuthHandler(passwords, 'me');
    expect(next(['publickey', 'keyboard-interactive'], false)).toMatchObject({ type: 'keyboard-interactive' });
    expect(next(['publickey'], false)).toBe(false);
    expect(tried).toEqual(['keyboard-interactive']);
  });

  it('starts over when the server requires a second factor', () => {
    const { next } = createAuthHandler(passwords, 'me');
    expect(next(['keyboard-interactive'], false)).toMatchObject({ type: 'keyboard-interactive' });
    expect(next(['password'], true)).toMatchObject({ type: 'password' });
  });

  it('answers only hidden prompts with the password', () => {
    const interactive = createAuthHandler(passwords, 'me').next(['keyboard-interactive'], false);
    if (interactive === false || !('prompt' in interactive)) throw new Error('keyboard-interactive is missing');
    const answers: string[][] = [];
    const prompts = [{ prompt: 'Password: ', echo: false }, { prompt: 'Name: ', echo: true }, { prompt: 'PIN: ' }];
    interactive.prompt('', '', '', prompts, (responses) => answers.push([...responses]));
    expect(answers).toEqual([['pass-word', '', 'pass-word']]);
  });
});

describe('login errors', () => {
  const host = toHost('hostname h.example\nport 22', {});
  const describeError = (error: unknown): string =>
    toLoginError(error, { name: 'n1', host, timeoutMs: 5000, tried: [], skipped: [], hostKey: undefined }).message;

  it.each([
    ['ETIMEDOUT', 'did not respond within 5 s'],
    ['EHOSTUNREACH', 'no route to h.example port 22'],
    ['ENETUNREACH', 'no route to h.example port 22'],
    ['ENOTFOUND', 'unknown host name'],
    ['EAI_AGAIN', 'temporary DNS failure'],
    ['ECONNRESET', 'closed the connection'],
    ['EODD', 'h.example port 22 failed: oh'],
  ])('explains %s', (code, expected) => {
    expect(describeError(Object.assign(new Error('oh'), { code }))).toContain(expected);
  });

  it.each([
    ['client-authentication', 'no credentials available'],
    ['client-timeout', 'did not respond'],
  ])('explains an ssh2 error of level %s', (level, expected) => {
    expect(describeError(Object.assign(new Error('oh'), { level }))).toContain(expected);
  });

  it('names the Local Network permission on macOS', () => {
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
    const login = { name: 'n1', host, timeoutMs: 5000, tried: [], skipped: [], hostKey: undefined };
    const { details } = toLoginError(Object.assign(new Error('oh'), { code: 'EHOSTUNREACH' }), login);
    platform.mockRestore();
    expect(details.fix).toContain('Local Network');
  });

  it('handles a thrown value that is not an Error', () => {
    expect(describeError('odd')).toContain('h.example port 22 failed: odd');
    expect(isDroppedBeforeHandshake('odd')).toBe(false);
  });
});

describe('SSH settings', () => {
  it.each([
    ['bastion', { host: 'bastion' }],
    ['me@bastion:2222', { host: 'bastion', port: 2222, user: 'me' }],
    ['me@[fe80::1]:22', { host: 'fe80::1', port: 22, user: 'me' }],
    ['ssh://me@bastion:22/', { host: 'bastion', port: 22, user: 'me' }],
  ])('parses the jump host %s', (jump, expected) => {
    expect(parseJump(jump)).toEqual(expected);
  });

  it('parses the output of ssh -G', () => {
    const text = `hostname h.example
port 2200
identityfile ~/.ssh/%h
identityfile /k/%r-%%
identitiesonly yes
identityagent none
proxyjump a,b
hostkeyalias other
hashknownhosts yes
userknownhostsfile ~/known /second
globalknownhostsfile /etc/known
`;
    expect(toHost(text, { identity: '/k/mine' })).toMatchObject({
      host: 'h.example',
      port: 2200,
      user: 'me',
      identity: '/k/mine',
      identities: [`${process.env['HOME']}/.ssh/h.example`, '/k/me-%'],
      identitiesOnly: true,
      agent: undefined,
      jumps: ['a', 'b'],
      keyName: 'other',
      knownHosts: [`${process.env['HOME']}/known`, '/second', '/etc/known'],
      hostKeys: 'yes',
      hashKnownHosts: true,
    });
    process.env['KV_AGENT'] = '/run/agent';
    const agents = ['$KV_AGENT', '${KV_AGENT}', '/a/%r'].map(
      (agent) => toHost(`hostname h\nidentityagent ${agent}`, {}).agent,
    );
    expect(agents).toEqual(['/run/agent', '/run/agent', '/a/me']);
    expect(toHost('hostname h\nproxycommand nc %h %p', {})).toMatchObject({ proxyCommand: 'nc %h %p', jumps: [] });
    const lines = 'identityfile /%n-%k-%i-%C\nidentityfile ${KV_AGENT}/${KV_UNSET}';
    expect(toHost(`hostname h\n${lines}`, {}).identities).toEqual(['/n-n-0-%C', '/run/agent/${KV_UNSET}']);
  });

  it.each([
    ['proxyjump %r@gate', ['me@gate']],
    ['proxyjump first,%r@gate-%h:%p', ['first', 'me@gate-h:2200']],
    ['proxycommand ssh -q -W %h:%p %r@gate', ['me@gate']],
    ['proxycommand ssh -W %h:%p -l %r gate', ['me@gate']],
    ['proxyjump 50%%@gate', ['50%@gate']],
  ])('expands tokens in a bastion: %s', (setting, jumps) => {
    expect(toHost(`hostname h\nport 2200\n${setting}`, {}).jumps).toEqual(jumps);
  });

  it.each([
    ['-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n', true],
    ['-----BEGIN ENCRYPTED PRIVATE KEY-----\n', true],
    ['-----BEGIN RSA PRIVATE KEY-----\nMIIE\n', false],
  ])('detects whether a key is encrypted', (text, expected) => {
    expect(isEncrypted(text)).toBe(expected);
  });
});
