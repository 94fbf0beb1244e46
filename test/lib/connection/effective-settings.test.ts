import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listConnectionSettings } from '../../../lib/connection/index.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { BecomeSettings, SshSettings } from '../../../lib/inventory/types.ts';

// How a host is reached, as --show-vars shows it.

let folder: string;
let sshConfig: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-way-'));
  sshConfig = join(folder, 'config');
  writeFileSync(
    sshConfig,
    'Host 10.0.0.2\n HostName far.example\n Port 2200\n User ops\n ProxyJump a,b\n StrictHostKeyChecking accept-new\n',
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

async function shown(
  address: string,
  ssh: SshSettings = {},
  become: BecomeSettings = { method: 'auto' },
  local = false,
) {
  const way = await listConnectionSettings({ address, ssh, become, local }, { sshConfig });
  return Object.fromEntries(way.map(({ path, value, origin }) => [path, `${value} (${origin})`]));
}

describe('what is said of a way', () => {
  it.each([
    [
      'nothing at all',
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
      'all by ssh_config',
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
      'more by the inventory',
      '10.0.0.2',
      { port: 22, user: 'me' },
      { 'ssh.port': '22 (inventory)', 'ssh.user': 'me (inventory)' },
    ],
    ['another name', '10.0.0.1', { host: 'gate' }, { address: '10.0.0.1 (inventory)', 'ssh.host': 'gate (inventory)' }],
    ['a bastion', '10.0.0.1', { jump: 'me@gate:23' }, { 'ssh.jump': 'me@gate:23 (inventory)' }],
    ['no bastion', '10.0.0.2', { jump: 'none' }, { 'ssh.jump': 'none (inventory)' }],
    ['a key', '10.0.0.1', { identity: '/k' }, { 'ssh.identity': '/k (inventory)' }],
  ])('%s', async (_, address, ssh, expected) => {
    expect(await shown(address, ssh)).toMatchObject(expected);
  });

  it('who one becomes', async () => {
    expect(await shown('10.0.0.1', {}, { method: 'sudo' })).toMatchObject({ 'become.method': 'sudo (inventory)' });
  });

  it('the machine itself is not reached by SSH', async () => {
    const way = await shown('10.0.0.1', {}, { method: 'none' }, true);
    expect(Object.keys(way)).toEqual(['address', 'local', 'become.method']);
  });

  it('a password is there, and not shown', async () => {
    const hidden = { password: secret('open-sesame'), passphrase: secret('shut-sesame') };
    const way = await shown('10.0.0.1', hidden, { method: 'sudo', password: secret('more-sesame') });
    expect(way).toMatchObject({
      'ssh.password': '••••• (inventory)',
      'ssh.passphrase': '••••• (inventory)',
      'become.password': '••••• (inventory)',
    });
    expect(JSON.stringify(way)).not.toContain('sesame');
  });
});
