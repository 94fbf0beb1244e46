import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listConnectionSettings } from '../../../lib/connection/index.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { BecomeSettings, SshSettings } from '../../../lib/inventory/types.ts';

// Tests the connection settings that --show-vars prints.

let folder: string;
let sshConfig: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-settings-'));
  sshConfig = join(folder, 'config');
  writeFileSync(
    sshConfig,
    'Host 10.0.0.2\n HostName far.example\n Port 2200\n User ops\n ProxyJump a,b\n StrictHostKeyChecking accept-new\n',
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

async function listSettings(
  address: string,
  ssh: SshSettings = {},
  become: BecomeSettings = { method: 'auto' },
  local = false,
) {
  const settings = await listConnectionSettings({ address, ssh, become, local }, { sshConfig });
  return Object.fromEntries(settings.map(({ path, value, origin }) => [path, `${value} (${origin})`]));
}

describe('listConnectionSettings', () => {
  it.each([
    [
      'the defaults',
      '10.0.0.1',
      {},
      {
        'ssh.host': '10.0.0.1 (default)',
        'ssh.port': '22 (default)',
        'ssh.user': 'root (default)',
        'ssh.jump': 'none (default)',
        'ssh.hostKeys': 'yes (default)',
        'become.method': 'auto (default)',
      },
    ],
    [
      'values from ssh_config',
      '10.0.0.2',
      {},
      {
        'ssh.host': 'far.example (ssh_config)',
        'ssh.port': '2200 (ssh_config)',
        'ssh.user': 'ops (ssh_config)',
        'ssh.jump': 'a,b (ssh_config)',
        'ssh.hostKeys': 'accept-new (ssh_config)',
      },
    ],
    [
      'inventory overrides',
      '10.0.0.2',
      { port: 22, user: 'me' },
      { 'ssh.port': '22 (inventory)', 'ssh.user': 'me (inventory)' },
    ],
    ['ssh.host', '10.0.0.1', { host: 'gate' }, { address: '10.0.0.1 (inventory)', 'ssh.host': 'gate (inventory)' }],
    ['a bastion', '10.0.0.1', { jump: 'me@gate:23' }, { 'ssh.jump': 'me@gate:23 (inventory)' }],
    ['no bastion', '10.0.0.2', { jump: 'none' }, { 'ssh.jump': 'none (inventory)' }],
    ['a key', '10.0.0.1', { identity: '/k' }, { 'ssh.identity': '/k (inventory)' }],
  ])('reports %s', async (_, address, ssh, expected) => {
    expect(await listSettings(address, ssh)).toMatchObject(expected);
  });

  it('reports the become method', async () => {
    expect(await listSettings('10.0.0.1', {}, { method: 'sudo' })).toMatchObject({
      'become.method': 'sudo (inventory)',
    });
  });

  it('lists no SSH settings for a local host', async () => {
    const settings = await listSettings('10.0.0.1', {}, { method: 'none' }, true);
    expect(Object.keys(settings)).toEqual(['address', 'local', 'become.method']);
  });

  it('masks passwords and passphrases', async () => {
    const secrets = { password: secret('open-sesame'), passphrase: secret('shut-sesame') };
    const settings = await listSettings('10.0.0.1', secrets, { method: 'sudo', password: secret('more-sesame') });
    expect(settings).toMatchObject({
      'ssh.password': '••••• (inventory)',
      'ssh.passphrase': '••••• (inventory)',
      'become.password': '••••• (inventory)',
    });
    expect(JSON.stringify(settings)).not.toContain('sesame');
  });
});
