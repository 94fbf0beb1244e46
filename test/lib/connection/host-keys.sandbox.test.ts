import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connect } from '../../../lib/connection/index.ts';
import {
  fingerprint,
  type KnownKey,
  parseKnownKeys,
  preferredAlgorithms,
  verifyHostKey,
} from '../../../lib/connection/ssh/host-keys.ts';
import type { SshSettings } from '../../../lib/inventory/types.ts';
import { sh } from '../../../lib/script/sh.ts';
import { keygen, prepareMachine, type Sshd, startSshd } from '../../support/sshd.ts';
import { describeTransports } from './transports.ts';

let sshd: Sshd;
let folder: string;

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd({ hostKeyTypes: ['ed25519', 'ecdsa', 'rsa'] });
  folder = mkdtempSync(join(tmpdir(), 'konverge-keys-'));
  keygen('ed25519', join(folder, 'other'));
}, 300_000);
afterAll(async () => {
  await sshd.remove();
  rmSync(folder, { recursive: true });
});

let files = 0;
const knownHosts = (text: string): string => {
  const file = join(folder, `known_hosts${files++}`);
  writeFileSync(file, text);
  return file;
};
const publicKey = (file: string): string => readFileSync(`${file}.pub`, 'utf8').split(' ').slice(0, 2).join(' ');
const name = (): string => `[127.0.0.1]:${sshd.port}`;
const attempt = async (ssh: SshSettings): Promise<void> => (await connect(sshd.target(ssh))).close();

describeTransports('host keys', (transport) => {
  it('an unknown key is refused, with its fingerprint and a fix', async () => {
    const presented = publicKey(join(sshd.folder, 'host_ed25519')).split(' ')[1] ?? '';
    await expect(attempt({ knownHosts: join(folder, 'absent') })).rejects.toMatchObject({
      code: 'Unreachable',
      message: `n1: the host key of ${name()} is not known: ssh-ed25519 ${fingerprint(Buffer.from(presented, 'base64'))}`,
      details: { fix: expect.stringContaining(`ssh-keyscan -p ${sshd.port} 127.0.0.1 >>${folder}/absent`) },
    });
  });

  it('a changed key is refused under every policy, with the ssh-keygen command in the fix', async () => {
    const file = knownHosts(`${name()} ${publicKey(join(folder, 'other'))}\n`);
    for (const hostKeys of ['yes', 'accept-new'] as const) {
      await expect(attempt({ knownHosts: file, hostKeys })).rejects.toMatchObject({
        code: 'Unreachable',
        message: expect.stringContaining('THE HOST KEY HAS CHANGED'),
        details: { fix: expect.stringContaining(`ssh-keygen -R '${name()}' -f ${file}`), touched: false },
      });
    }
    expect(readFileSync(file, 'utf8').split('\n')).toHaveLength(2);
  });

  it.each(['ed25519', 'ecdsa', 'rsa'])('the known key type %s is negotiated', async (type) => {
    const file = knownHosts(`${name()} ${publicKey(join(sshd.folder, `host_${type}`))}\n`);
    await expect(attempt({ knownHosts: file })).resolves.toBeUndefined();
  });

  it('additional keys that the server announces after login are not recorded', async () => {
    const file = knownHosts(`${name()} ${sshd.hostKey}\n`);
    const session = await connect(sshd.target({ knownHosts: file, hostKeys: 'accept-new' }));
    await session.run([sh`true`]);
    await session.close();
    expect(readFileSync(file, 'utf8')).toBe(`${name()} ${sshd.hostKey}\n`);
  });

  it('a hashed name is found', async () => {
    const file = knownHosts(`${name()} ${sshd.hostKey}\n`);
    expect(spawnSync('ssh-keygen', ['-H', '-f', file]).status).toBe(0);
    expect(readFileSync(file, 'utf8')).toMatch(/^\|1\|/);
    await attempt({ knownHosts: file });
  });

  it('a revoked key is refused', async () => {
    const file = knownHosts(`${name()} ${sshd.hostKey}\n@revoked * ${sshd.hostKey}\n`);
    await expect(attempt({ knownHosts: file })).rejects.toThrow(/host key is revoked/);
    await expect(attempt({ knownHosts: file, hostKeys: 'accept-new' })).rejects.toThrow(/host key is revoked/);
  });

  it('accept-new records an unknown key once, with mode 0600', async () => {
    const file = join(folder, transport, 'known_hosts');
    await attempt({ knownHosts: file, hostKeys: 'accept-new' });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    await attempt({ knownHosts: file, hostKeys: 'accept-new' });
    await attempt({ knownHosts: file });
    const found = spawnSync('ssh-keygen', ['-F', name(), '-f', file], { encoding: 'utf8' });
    expect(found.stdout.trim().split('\n')).toHaveLength(2);
    expect(found.stdout).toContain(sshd.hostKey);
  });

  it('accept-new hashes the name if HashKnownHosts is set, and handles a missing final newline', async () => {
    const file = knownHosts('elsewhere ssh-ed25519 AAAA');
    const sshConfig = join(folder, 'hashing');
    writeFileSync(sshConfig, 'HashKnownHosts yes\nStrictHostKeyChecking accept-new\n');
    await (await connect(sshd.target({ knownHosts: file }), { sshConfig })).close();
    expect(readFileSync(file, 'utf8')).toMatch(/^elsewhere ssh-ed25519 AAAA\n\|1\|\S+\|\S+ ssh-ed25519 \S+\n$/);
    await attempt({ knownHosts: file });
  });

  it.each([
    ['an alias, which has no port', 'HostKeyAlias pinned', 'pinned KEY', 'accepted'],
    [
      'a different key under the alias',
      'HostKeyAlias pinned\nStrictHostKeyChecking accept-new',
      'pinned OTHER',
      'CHANGED',
    ],
    ['an unknown alias', 'HostKeyAlias pinned', '127.0.0.1 KEY', 'pinned is not known'],
    ['an entry without the port', '', '127.0.0.1 KEY', 'accepted'],
    ['a different key without the port', '', '127.0.0.1 OTHER', 'is not known'],
    ['a different key with the port', '', '127.0.0.1 KEY\nNAME OTHER', 'CHANGED'],
    ['StrictHostKeyChecking no and a new key', 'StrictHostKeyChecking no', '', 'accepted'],
    ['StrictHostKeyChecking no and a changed key', 'StrictHostKeyChecking no', 'NAME OTHER', 'CHANGED'],
  ])('reads ssh_config and a path with a space: %s', async (_, lines, entries, expected) => {
    const file = join(folder, `known hosts ${files++}`);
    const keys = entries.replace(/KEY|OTHER/g, (word) =>
      word === 'KEY' ? sshd.hostKey : publicKey(join(folder, 'other')),
    );
    writeFileSync(file, `${keys.replace('NAME', name())}\n`);
    writeFileSync(`${file}.config`, `${lines}\nUserKnownHostsFile "${file}" ${folder}/second\n`);
    const target = { ...sshd.target(), ssh: { port: sshd.port, identity: sshd.key } };
    const outcome = connect(target, { sshConfig: `${file}.config` }).then((session) => session.close());
    expect(await outcome.then(() => 'accepted', String)).toContain(expected);
  });
});

describe('host keys with node-ssh', () => {
  it('the key is not recorded if the login fails', async () => {
    const file = join(folder, 'unused');
    const ssh = { knownHosts: file, hostKeys: 'accept-new', identity: join(folder, 'other') } as const;
    await expect(attempt(ssh)).rejects.toThrow(/authentication failed/);
    expect(() => statSync(file)).toThrow('ENOENT');
  });

  it('a key that an earlier release recorded under the alias with its port is still checked', async () => {
    const ssh = { options: ['HostKeyAlias=pinned'], hostKeys: 'accept-new' } as const;
    const file = knownHosts(`[pinned]:${sshd.port} ${publicKey(join(folder, 'other'))}\n`);
    await expect(attempt({ ...ssh, knownHosts: file })).rejects.toThrow(/HAS CHANGED/);
  });
});

describe('host key verification', () => {
  const key = (type: string, text: string, revoked = false): KnownKey => ({
    revoked,
    type,
    blob: Buffer.from(text),
    file: 'f',
  });

  it.each([
    ['no key', [], 'new'],
    ['the same key', [key('ssh-ed25519', 'shown')], 'known'],
    ['another key of the same type', [key('ssh-ed25519', 'other')], 'changed'],
    ['only a key of another type', [key('ssh-rsa', 'other')], 'changed'],
    ['the key among others', [key('ssh-rsa', 'other'), key('ssh-ed25519', 'shown')], 'known'],
    ['the key, revoked', [key('ssh-ed25519', 'shown'), key('ssh-ed25519', 'shown', true)], 'revoked'],
    ['another key, revoked', [key('ssh-ed25519', 'other', true)], 'new'],
  ] as const)('classifies a key when known_hosts has %s', (_, known, status) => {
    expect(verifyHostKey(known, Buffer.from('shown')).kind).toBe(status);
  });

  it('prefers the algorithms of known keys', () => {
    expect(preferredAlgorithms([key('ssh-rsa', 'k')]).slice(0, 3)).toEqual([
      'rsa-sha2-512',
      'rsa-sha2-256',
      'ssh-ed25519',
    ]);
    expect(preferredAlgorithms([key('ssh-rsa', 'k', true)])[0]).toBe('ssh-ed25519');
    expect(preferredAlgorithms([])).toHaveLength(6);
  });

  it('parses the output of ssh-keygen -F', () => {
    const text = `# Host h found: line 1
h ssh-ed25519 AAAA comment
# Host h found: line 2 CA
@cert-authority * ssh-rsa BBBB
# Host h found: line 3 REVOKED
@revoked h ssh-rsa CCCC
`;
    expect(parseKnownKeys(text, 'f').map(({ type, revoked, isAuthority }) => [type, revoked, isAuthority])).toEqual([
      ['ssh-ed25519', false, false],
      ['ssh-rsa', false, true],
      ['ssh-rsa', true, false],
    ]);
  });
});
