import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { createHostPool } from '../../../../lib/engine/host-pool.ts';
import { host } from '../../../../lib/testing/hosts.ts';
import { tempDir } from '../../../support/resource-harness.ts';
import { freePort, kill, prepareMachine, startSshd, users } from '../../../support/sshd.ts';
import { describeTransports } from '../../connection/transports.ts';

beforeAll(prepareMachine);

/** Connects to a bastion and two hosts behind it. ProxyJump and the inventory have different names for the bastion. */
async function connectAll(jumpUser = 'root') {
  const log = join(await tempDir(), 'log');
  const [bastion, inner] = await Promise.all([startSshd({ config: 'LogLevel INFO', log }), startSshd()]);
  const { knownHosts, key: identity } = inner;
  appendFileSync(knownHosts, `[127.0.0.1]:${bastion.port},[localhost]:${bastion.port} ${bastion.hostKey}\n`);
  writeFileSync(join(bastion.folder, 'authorized_keys'), readFileSync(`${identity}.pub`));

  const jump = `${jumpUser}@localhost:${bastion.port}`;
  const targets = {
    gate: bastion.target({ knownHosts, identity }),
    a: inner.target({ jump }),
    b: inner.target({ jump }),
  };
  const hosts = Object.entries(targets).map(([name, target]) => ({
    ...host(name, '127.0.0.1'),
    ...target,
    name,
    local: false,
  }));
  const pool = createHostPool(hosts, { check: true });
  onTestFinished(async () => {
    await pool.close();
    await Promise.all([bastion.remove(), inner.remove()]);
  });
  await Promise.all(hosts.map(({ name }) => pool.open(name)));

  const count = (text: string) => readFileSync(log, 'utf8').split(text).length - 1;
  return {
    pool,
    bastion,
    inner,
    countLogins: () => count('Accepted publickey'),
    check: async (name: string, login = {}) =>
      (await (await pool.open(name)).logIn?.({ seconds: 30, ...login }))?.close(),
    /** As after a reload of sshd, the existing connections keep their settings. */
    reconfigure: async (edit: (config: string) => string) => {
      const path = join(bastion.folder, 'sshd_config');
      writeFileSync(path, edit(readFileSync(path, 'utf8')));
      const before = count('Server listening');
      kill(bastion.pid, 'SIGHUP');
      await vi.waitFor(() => expect(count('Server listening')).toBeGreaterThan(before), 30_000);
      pool.recordChange?.('gate');
    },
  };
}

// With a limit below 35 s, a failing check ends after its short pauses or at that limit.
const soon = { seconds: 6 };

describeTransports('a login check with a bastion', () => {
  test('shares the connection to the bastion until that changes, and then a new one', async () => {
    const { pool, check, countLogins, bastion } = await connectAll();
    const before = countLogins();
    pool.recordChange?.('b');
    await check('a');
    expect(countLogins()).toBe(before);

    pool.recordChange?.('gate');
    await check('a');
    await check('b');
    expect(countLogins()).toBe(before + 1);

    for (let i = 0; i < 4; i++) {
      pool.recordChange?.('gate');
      await check('a');
    }
    expect(countLogins()).toBe(before + 3);

    await pool.close();
    await expect.poll(() => bastion.sessions(), { timeout: 30_000 }).toEqual([]);
  });

  test('fails on both sides if the bastion stops forwarding', async () => {
    const { check, reconfigure } = await connectAll();
    await reconfigure((config) => `AllowTcpForwarding no\n${config}`);
    await Promise.all(
      ['a', 'gate'].map((name) => expect(check(name, soon)).rejects.toThrow(/the bastion cannot reach|no answer/)),
    );
  });

  test('fails on the bastion if a host behind it is alive, and no new connection reaches it', async () => {
    const { pool, check, inner } = await connectAll();
    await (await pool.open('gate')).logIn?.prepare?.();
    // As with a firewall rule for new connections, the open ones go on.
    kill(inner.pid);
    await expect(check('gate', soon)).rejects.toThrow('a new login failed');
  });

  test('fails on the bastion if it no longer admits the user of ProxyJump', async () => {
    const { check, reconfigure } = await connectAll(users.plain);
    await reconfigure((config) => `AllowUsers root\n${config}`);
    await expect(check('gate')).rejects.toThrow(`authentication failed for ${users.plain}`);
  });

  test('follows a moved port of the bastion, and passes there although a host behind it is down', async () => {
    const { check, reconfigure, bastion, inner } = await connectAll();
    const port = await freePort();
    await reconfigure((config) => config.replace(`Port ${bastion.port}`, `Port ${port}`));
    await check('gate', { port });
    await check('a');

    await inner.stop();
    await expect(check('a', { seconds: 1 })).rejects.toThrow('a new login failed');
    await check('gate');
  });
});
