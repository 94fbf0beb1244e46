import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { classifyHost, defaultConfigFile, queryConfig, readSshConfig } from '../../../lib/connection/ssh/config.ts';
import { tempDir } from '../../support/resource-harness.ts';

// Runs the real `ssh -G`, which contacts no host.

/** Creates a home directory with these files in .ssh. */
async function useHome(files: Readonly<Record<string, string>>): Promise<void> {
  const home = await tempDir();
  vi.stubEnv('HOME', home);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(home, '.ssh', name)), { recursive: true });
    writeFileSync(join(home, '.ssh', name), text);
  }
}

describe('one `ssh -G` for many hosts', () => {
  const names = ['a1', 'a2', 'b1', '127.0.0.2', '127.0.0.3'];

  it.each([
    ['no patterns', { config: 'User ops\nIdentityFile ~/.ssh/%h' }, 1],
    ['patterns', { config: 'Host a* !a2\n User ops\nHost=127.0.0.?\n Port 2200' }, 4],
    ["the patterns of systemd's proxy", { config: 'Host .host unix/* vsock%*\n ProxyCommand proxy %h %p' }, 1],
    ['a shared HostName', { config: 'Host a?\n HostName gate.example' }, 2],
    ['a HostName that is also a host', { config: 'Host a?\n HostName a1' }, 3],
    ['included files', { config: 'Include d/*.conf ~/.ssh/none/x', 'd/b.conf': 'Host "b1"\n User b' }, 2],
    ['a final pass', { config: 'Host a1\n HostName b1\nHost b1\n User b\nMatch final all' }, 3],
    ['a token in HostName', { config: 'HostName %h.example' }, 5],
    ['Match', { config: 'Match host a2\n User two' }, 5],
    ['an Include with a wildcard directory', { config: 'Include */c', 'd/c': 'Host a2\n User two' }, 5],
  ])('gives the answers of ssh itself: %s', async (_, files, classCount) => {
    await useHome(files);
    for (const [i, name] of names.entries()) {
      const destination = { name, settings: i < 3 ? { port: 2000 + i } : {}, configFile: defaultConfigFile };
      const [shared, own] = [new Map(await readSshConfig(destination)), new Map(await queryConfig(destination))];
      for (const config of [shared, own]) config.delete('host');
      expect(shared).toEqual(own);
    }
    expect(new Set(names.map((name) => classifyHost(name, defaultConfigFile) ?? name)).size).toBe(classCount);
  });

  it.each(['A1', '0:0::1', '127.1'])('is not used for %s, which ssh rewrites', async (name) => {
    await useHome({ config: '' });
    expect(classifyHost(name, defaultConfigFile)).toBeUndefined();
  });
});

describe('the user', () => {
  it.each([
    ['is root by default', '', 'root', 'root'],
    ['comes from a final pass', 'Match final host h\n User ops', 'root', 'ops'],
    ['comes from the block of the real name', 'Host h\n HostName r\nHost r\n User ops\nMatch final all', 'root', 'ops'],
    ['ignores the block of the real name in a single pass', 'Host h\n HostName r\nHost r\n User ops', 'root', 'root'],
    ['may be the local user', 'User alice', 'alice', 'alice'],
    ['may be the local user in a final pass', 'Match final\n User alice', 'alice', 'alice'],
  ])('%s', async (_, config, local, expected) => {
    await useHome({ config });
    const settings = await readSshConfig({ name: 'h', settings: {}, configFile: defaultConfigFile }, local);
    expect(settings.get('user')).toEqual([expected]);
  });
});
