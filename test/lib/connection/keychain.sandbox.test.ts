import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { connect, findLockedKeys, type Target } from '../../../lib/connection/index.ts';
import type { SshSettings } from '../../../lib/inventory/types.ts';
import { sh } from '../../../lib/script/sh.ts';
import { keygen, prepareMachine, type Sshd, startSshd } from '../../support/sshd.ts';

// A stub of Apple's ssh around the real one. Like Apple's, it accepts UseKeychain, omits it from the output of -G, and
// gets the passphrase without asking konverge.
const stubOfSsh = (folder: string): string => `#!/bin/sh
SSH_ASKPASS=${folder}/keychain exec /usr/bin/ssh -o IgnoreUnknown=UseKeychain "$@"
`;

let sshd: Sshd;
let [namedKey, defaultKey] = ['', ''];

function writeFile(name: string, text: string, mode = 0o600): string {
  writeFileSync(join(sshd.folder, name), text, { mode });
  return join(sshd.folder, name);
}

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
  [namedKey, defaultKey] = [join(sshd.folder, 'locked'), join(sshd.folder, '.ssh/id_ed25519')];
  execFileSync('cp', [sshd.key, namedKey]);
  execFileSync('ssh-keygen', ['-p', '-a', '1', '-P', '', '-N', 'open-sesame', '-f', namedKey]);
  execFileSync('install', ['-D', '-m', '600', namedKey, defaultKey]);
  keygen('ed25519', join(sshd.folder, 'unauthorized'));
  mkdirSync(join(sshd.folder, 'bin'));
  writeFile('bin/ssh', stubOfSsh(sshd.folder), 0o755);
  writeFile('keychain', '#!/bin/sh\necho open-sesame\n', 0o755);
  writeFile('keychain.conf', 'UseKeychain yes\n');
  writeFile('other.conf', 'Host other\n User git\n');
}, 300_000);
afterAll(() => sshd.remove());

let configs = 0;
function useConfig(text: string): { sshConfig: string } {
  vi.stubEnv('PATH', `${sshd.folder}/bin:${process.env['PATH']}`);
  vi.stubEnv('HOME', sshd.folder);
  vi.stubEnv('SSH_AUTH_SOCK', '');
  return { sshConfig: writeFile(`config${configs++}`, text.replaceAll('FOLDER', sshd.folder)) };
}

it.each<[config: string, ssh: SshSettings, prompts: boolean]>([
  ['Host *\n UseKeychain yes', {}, false],
  ['Host github.com 127.0.*\n usekeychain = "Yes" # comment', {}, false],
  ['Match all\n UseKeychain yes', {}, false],
  ['Include FOLDER/keychain.conf', {}, false],
  ['Include FOLDER/other.conf\nUseKeychain yes', {}, false],
  ['', { options: ['UseKeychain=yes'] }, false],
  ['', {}, true],
  ['Host github.com\n UseKeychain yes', {}, true],
  ['Host github.com\n Include FOLDER/keychain.conf', {}, true],
  ['Host * !127.0.0.1\n UseKeychain yes', {}, true],
  ['Match user git\n UseKeychain yes', {}, true],
  ['Host 127.0.0.1\n UseKeychain no\nHost *\n UseKeychain yes', {}, true],
  ['UseKeychain yes', { transport: 'node-ssh' }, true],
])('with %j and %j, prompts: %s', async (config, ssh, prompts) => {
  const keys = await findLockedKeys([sshd.target({ identity: namedKey, ...ssh })], useConfig(config));
  expect(keys.map(({ file }) => file)).toEqual(prompts ? [namedKey] : []);
});

function withoutIdentity(): Target {
  const { identity: _identity, ...ssh } = sshd.target().ssh;
  return { ...sshd.target(), ssh };
}

it.each([
  ["the inventory's key", () => sshd.target({ identity: namedKey }), ''],
  ['a key of ssh_config', withoutIdentity, 'IdentityFile FOLDER/locked'],
  ['a default key', withoutIdentity, 'IdentityFile FOLDER/.ssh/id_ed25519'],
  [
    'a default key, after node-ssh has failed with another',
    withoutIdentity,
    'IdentityFile FOLDER/unauthorized\nIdentityFile FOLDER/.ssh/id_ed25519',
  ],
])('logs in through ssh with %s', async (_name, target, config) => {
  const session = await connect(target(), useConfig(`UseKeychain yes\n${config}`));
  const [result] = await session.run([sh`id -un`]);
  await session.close();
  expect(String(result?.stdout)).toBe('root\n');
});
