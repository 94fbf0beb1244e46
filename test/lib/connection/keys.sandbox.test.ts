import { generateKeyPairSync } from 'node:crypto';
import { copyFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parseIdentities } from '../../../lib/connection/ssh/agent.ts';
import { secret } from '../../../lib/core/secret.ts';
import { keygen, password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { authorize, fingerprintOf, logIn, newPath, run, startAgent } from './key-setup.ts';
import { describeTransports } from './transports.ts';

let sshd: Sshd;
/** Nine keys that the server does not accept. */
let strangers: readonly string[];
let locked: string;
let second: string;

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd({
    config: `Match User ${users.asking}\n AuthenticationMethods publickey,password\nMatch all`,
  });
  strangers = Array.from({ length: 9 }, () => newPath(sshd, 'stranger'));
  [locked, second] = [newPath(sshd, 'locked'), newPath(sshd, 'second')];
  for (const file of [...strangers, second]) keygen('ed25519', file);
  authorize(sshd, run('ssh-keygen', '-y', '-f', second));
  copyFileSync(sshd.key, locked);
  run('ssh-keygen', '-p', '-a', '1', '-P', '', '-N', 'open-sesame', '-f', locked);
}, 300_000);
afterAll(() => sshd.remove());

describeTransports('an agent with ten keys', (transport) => {
  it.each([
    ['an IdentityFile that it holds', () => `IdentityFile ${sshd.key}`],
    ['IdentitiesOnly and an encrypted key', () => `IdentitiesOnly yes\nIdentityFile ${locked}`],
    ['IdentitiesOnly and a public key', () => `IdentitiesOnly yes\nIdentityFile ${sshd.key}.pub`],
  ])('logs in with %s', async (_, lines) => {
    const agent = await startAgent(sshd, [...strangers, sshd.key]);
    const login = await logIn(sshd, `IdentityAgent ${agent}\n${lines()}`);
    expect(login).toEqual({ user: 'root', keys: fingerprintOf(sshd.key), transport });
  });

  it("does not keep the inventory's key from its turn", async () => {
    const agent = await startAgent(sshd, strangers);
    expect((await logIn(sshd, `IdentityAgent ${agent}`, { identity: second })).keys).toBe(fingerprintOf(second));
  });

  it('offers no other key with IdentitiesOnly', async () => {
    const agent = await startAgent(sshd, [sshd.key]);
    const login = logIn(sshd, `IdentityAgent ${agent}\nIdentitiesOnly yes\nIdentityFile ${strangers[0]}`);
    await expect(login).rejects.toThrow(`(tried: key ${strangers[0]})`);
  });

  it('explains too many authentication failures', async () => {
    const agent = await startAgent(sshd, [...strangers, sshd.key]);
    await expect(logIn(sshd, `IdentityAgent ${agent}`)).rejects.toMatchObject({
      message: expect.stringContaining('too many authentication failures'),
      details: { fix: expect.stringContaining('IdentitiesOnly') },
    });
  });
});

describeTransports('keys', (transport) => {
  it('go on after the agent refuses to sign', async () => {
    const agent = await startAgent(sshd, ['-c', sshd.key]);
    expect((await logIn(sshd, `IdentityAgent ${agent}\nIdentityFile ${second}`)).keys).toContain(fingerprintOf(second));
    await expect(logIn(sshd, `IdentityAgent ${agent}`)).rejects.toSatisfy((error: Error) =>
      /agent refused/.test(`${error.message} ${JSON.stringify(error)}`),
    );
  });

  it('of the agent can be the first of two factors', async () => {
    const agent = await startAgent(sshd, [sshd.key]);
    const login = await logIn(sshd, `IdentityAgent ${agent}`, { user: users.asking, password: secret(password) });
    expect(login).toEqual({ user: users.asking, keys: fingerprintOf(sshd.key), transport });
  });

  it('are not offered with PubkeyAuthentication no', async () => {
    await expect(logIn(sshd, `PubkeyAuthentication no\nIdentityFile ${sshd.key}`)).rejects.toThrow('no credentials');
  });

  it.each([
    ['RSA', () => generateKeyPairSync('rsa', { modulusLength: 1024 }), undefined],
    ['encrypted ECDSA', () => generateKeyPairSync('ec', { namedCurve: 'P-256' }), 'open-sesame'],
  ])('may be in PKCS#8: %s', async (_, generate, passphrase) => {
    const identity = newPath(sshd, 'pkcs8-');
    const encryption = passphrase === undefined ? {} : { cipher: 'aes-256-cbc', passphrase };
    writeFileSync(identity, generate().privateKey.export({ type: 'pkcs8', format: 'pem', ...encryption }), {
      mode: 0o600,
    });
    authorize(sshd, run('ssh-keygen', '-y', '-P', passphrase ?? '', '-f', identity));
    expect(await logIn(sshd, '', { identity, passphrase: secret('open-sesame') })).toMatchObject({ transport });
  });

  it.each([
    ['a file that is no key', () => sshd.knownHosts, 'not a valid private key'],
    ['a public key without the agent', () => `${sshd.key}.pub`, 'the agent does not hold'],
  ])('are refused with the reason: %s', async (_, file, reason) => {
    await expect(logIn(sshd, '', { identity: file() })).rejects.toThrow(reason);
  });
});

it('node-ssh reads an Ed25519 key in PKCS#8', async () => {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  const identity = newPath(sshd, 'pkcs8-');
  writeFileSync(identity, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const point = Buffer.from(publicKey.export({ format: 'jwk' }).x ?? '', 'base64url');
  authorize(
    sshd,
    `ssh-ed25519 ${Buffer.concat([Buffer.from('\0\0\0\vssh-ed25519\0\0\0 '), point]).toString('base64')}`,
  );
  expect(await logIn(sshd, '', { identity })).toMatchObject({ transport: 'node-ssh' });
});

it("every prefix of an agent's answer gives a prefix of its keys", () => {
  const answer = Buffer.from('\f\0\0\0\x02\0\0\0\x02k1\0\0\0\x01c\0\0\0\x02k2\0\0\0\0');
  for (let length = 0; length < answer.length; length++)
    expect('k1,k2'.startsWith(parseIdentities(answer.subarray(0, length)).join())).toBe(true);
  expect(parseIdentities(answer).join()).toBe('k1,k2');
  expect(parseIdentities(Buffer.from([5]))).toEqual([]);
});
