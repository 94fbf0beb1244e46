import { expect, it } from 'vitest';
import { authorizedKeys, authorizedKeysAbsent } from '../../../../lib/resources/accounts/authorized-keys.ts';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { publicKey } from '../../../support/public-key.ts';
import { shells } from '../../../support/resource-harness.ts';
import { badInput, expectFailure, type Machine, machine } from '../machine.ts';

const [a, b, c] = [publicKey('a'), publicKey('b'), publicKey('c')];
const path = '/home/al/.ssh/authorized_keys';
const restricted = `command="echo \\"${b}\\" x",no-pty ${a}`;
const everything = sh`find /home /srv -printf '%p %u %m %s\n'`;

async function withKeys(content: string): Promise<Machine> {
  const host = await machine();
  await host.sh(sh`useradd -m al; install -d -o al -g al -m 700 /home/al/.ssh
printf %s ${content} >${path}; chown al:al ${path}; chmod 600 ${path}`);
  return host;
}

it.each(shells)('creates the file for a new user, and repairs its permissions, under %s', async (shell) => {
  const host = await machine(shell);
  const keys = authorizedKeys('al', [`${a} al@läptop\n`]);
  const predicted = await host.check(keys);
  await expectFailure(host, keys, 'Refused', everything);
  await host.sh(sh`useradd -m al`);
  expect(await host.ensure(keys)).toEqual(predicted);
  expect(predicted).toEqual([`add ${await host.sh(sh`ssh-keygen -lf ${path} | cut -d ' ' -f 2`)} (al@läptop)`]);
  await host.sh(sh`chmod 777 /home/al/.ssh; chown root ${path}`);
  expect(await host.ensure(keys)).toHaveLength(2);
  expect(await host.sh(sh`stat -c '%U:%G %a' /home/al/.ssh ${path}`)).toBe('al:al 700\nal:al 600');
});

it.each<[string, string, AnyResource, string]>([
  ['adds to an unterminated line', `# mine\n${a} x`, authorizedKeys('al', [b]), `# mine\n${a} x\n${b}\n`],
  ['ignores comments', `${a} old\n`, authorizedKeys('al', [`${a} new`], { exclusive: true }), `${a} old\n`],
  ['takes several keys in one text, once', '', authorizedKeys('al', [`# team\n${a}\r\n\n${b}`, a]), `${a}\n${b}\n`],
  ['replaces options', `${a}\n${c}\n`, authorizedKeys('al', [restricted]), `${c}\n${restricted}\n`],
  ['does not read options as a key', `${restricted}\n`, authorizedKeysAbsent('al', [b]), `${restricted}\n`],
  [
    'removes all others',
    `# x\n${a}\njunk\n${b}\n`,
    authorizedKeys('al', [b, c], { exclusive: true }),
    `# x\n${b}\n${c}\n`,
  ],
  ['removes all', `${a}\n`, authorizedKeys('al', [], { exclusive: true }), ''],
  [
    'removes each line of a key',
    `${a}\n#${a}\njunk\n${restricted}\n`,
    authorizedKeysAbsent('al', [a]),
    `#${a}\njunk\n`,
  ],
  ['has nothing to remove for a missing user', '', authorizedKeysAbsent('bo', [a]), ''],
])('%s', async (_, before, resource, after) => {
  const host = await withKeys(before);
  expect((await host.ensure(resource)).length > 0).toBe(before !== after);
  expect(await host.get(path)).toBe(after);
});

it("writes another path as root's file", async () => {
  const host = await machine();
  await host.ensure(authorizedKeys('daemon', [a], { path: '/etc/ssh/keys/daemon' }));
  expect(await host.sh(sh`stat -c '%U %a' /etc/ssh/keys/daemon; cat /etc/ssh/keys/daemon`)).toBe(`root 644\n${a}`);
});

it.each<[string, Script]>([
  ['.ssh', sh`rm -r /home/al/.ssh; ln -s /srv/other /home/al/.ssh; chown -h al /home/al/.ssh`],
  ['the file', sh`ln -sf /srv/other/authorized_keys ${path}; chown -h al ${path}`],
])('refuses a link at %s', async (_, link) => {
  const host = await withKeys('');
  await host.sh(sh`mkdir -m 700 /srv/other; echo private >/srv/other/authorized_keys; ${link}`);
  await expectFailure(host, authorizedKeys('al', [a]), 'Refused', everything);
});

it('keeps the key that the run logged in with', async () => {
  const host = await withKeys(`${a}\ncert-authority ${b}\n`);
  const fingerprint = await host.sh(sh`ssh-keygen -lf ${path} | head -n 1 | cut -d ' ' -f 2`);
  const login = { KONVERGE_LOGIN_USER: 'al', KONVERGE_LOGIN_KEYS: `SHA256:other,${fingerprint}` };
  await expectFailure(host, authorizedKeys('al', [c], { exclusive: true }), 'Refused', everything, login);
  await expectFailure(host, authorizedKeysAbsent('al', [a]), 'Refused', everything, login);
  const withCertificate = { ...login, KONVERGE_LOGIN_KEYS: 'SHA256:other' };
  await expectFailure(host, authorizedKeysAbsent('al', [b]), 'Refused', everything, withCertificate);
  expect(await host.ensure(authorizedKeys('al', [`no-pty ${a}`], { exclusive: true }), login)).toHaveLength(2);
  expect(await host.ensure(authorizedKeysAbsent('al', [a]), { ...login, KONVERGE_LOGIN_USER: 'ops' })).toHaveLength(1);
});

it.each([
  '',
  '~/.ssh/id_ed25519.pub',
  a.slice(0, -4),
  a.replace('ssh-ed25519', 'ssh-rsa'),
  `command="unterminated ${a}`,
  `${a}\nnot a key`,
  '-----BEGIN OPENSSH PRIVATE KEY-----\nprivate-material',
])('refuses the key %j without quoting it', (key) => {
  expect(() => authorizedKeys('al', [key])).toThrow(badInput);
  expect(() => authorizedKeys('al', [key])).not.toThrow('private-material');
});
