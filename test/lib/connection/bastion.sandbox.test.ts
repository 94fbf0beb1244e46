import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { connect } from '../../../lib/connection/index.ts';
import { sh } from '../../../lib/script/sh.ts';
import { freePort, kill, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { describeTransports } from './transports.ts';

let host: Sshd;
let bastion: Sshd;
let folder: string;
let knownHosts: string;

beforeAll(async () => {
  prepareMachine();
  // Allow one login at a time, so that a connection per host would be dropped.
  bastion = await startSshd({ config: 'MaxStartups 1:100:1\nMaxSessions 1' });
  host = await startSshd();
  folder = mkdtempSync(join(tmpdir(), 'konverge-bastion-'));
  knownHosts = join(folder, 'known_hosts');
  const lines = [host, bastion].map(({ port, hostKey }) => `[127.0.0.1]:${port},[localhost]:${port} ${hostKey}\n`);
  writeFileSync(knownHosts, lines.join(''));
  // The bastion accepts the same client key as the host.
  writeFileSync(join(bastion.folder, 'authorized_keys'), readFileSync(`${host.key}.pub`));
}, 300_000);
afterAll(async () => {
  await Promise.all([host.remove(), bastion.remove()]);
  rmSync(folder, { recursive: true });
});

const jump = (): string => `${users.plain}@127.0.0.1:${bastion.port}`;
const logins = (): number => bastion.sessions().filter((pid) => pid > 0).length;

describeTransports('a bastion', (transport) => {
  it('is shared by many hosts and closed with the last session', async () => {
    const sessions = await Promise.all(
      Array.from({ length: 6 }, () => connect(host.target({ jump: jump(), knownHosts }))),
    );
    // For a non-root login, sshd runs a privileged and an unprivileged process.
    await expect.poll(logins).toBe(2);
    const results = await Promise.all(sessions.map((session) => session.run([sh`echo $SSH_CONNECTION`])));
    expect(results.every(([result]) => result?.code === 0)).toBe(true);
    await Promise.all(sessions.map((session) => session.close()));
    await expect.poll(logins).toBe(0);
  });

  it('is reconnected once for all pending probes', async () => {
    const sessions = await Promise.all(
      Array.from({ length: 3 }, () => connect(host.target({ jump: jump(), knownHosts }))),
    );
    // No probe finishes before the bastion is killed, however long that takes.
    const broken = join(folder, `broken-${transport}`);
    const probe = sh`while [ ! -e ${broken} ]; do sleep 0.1; done; echo answer`;
    const pending = sessions.map((session) => session.run([probe], { repeatable: true }));
    await sleep(100);
    for (const pid of bastion.sessions()) kill(pid);
    writeFileSync(broken, '');
    expect((await Promise.all(pending)).map(([result]) => String(result?.stdout))).toEqual(Array(3).fill('answer\n'));
    await expect.poll(logins, { timeout: 10_000 }).toBe(2);
    await Promise.all(sessions.map((session) => session.close()));
  });

  it('can be chained behind another', async () => {
    const chain = `${jump()},root@localhost:${host.port}`;
    const session = await connect(host.target({ jump: chain, knownHosts }));
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
    await expect.poll(logins).toBe(2);
    await session.close();
    await expect.poll(() => host.sessions().length + logins()).toBe(0);
  });

  it('can be configured in ssh_config', async () => {
    const sshConfig = join(folder, 'config');
    writeFileSync(
      sshConfig,
      `Host gate\n HostName 127.0.0.1\n Port ${bastion.port}\n User ${users.plain}\n IdentityFile ${host.key}
Host 127.0.0.1\n ProxyJump gate\nHost *\n UserKnownHostsFile ${knownHosts}\n`,
    );
    const settings = { port: host.port, user: 'root', identity: host.key };
    const target = { name: 'n1', address: '127.0.0.1', ssh: settings, become: { method: 'auto' } } as const;
    const session = await connect(target, { sshConfig });
    await expect.poll(logins).toBe(2);
    await session.close();
  });

  it('is named in the error if it rejects the login', async () => {
    const refused = connect(host.target({ jump: `no-such-user@127.0.0.1:${bastion.port}`, knownHosts }));
    await expect(refused).rejects.toMatchObject({
      code: 'Unreachable',
      message: expect.stringMatching(/^bastion no-such-user@\[127.0.0.1\]:\d+: authentication failed for no-such-user/),
    });
  });

  it('reports that it cannot reach the host', async () => {
    const port = await freePort();
    await expect(connect(host.target({ jump: jump(), port, knownHosts }))).rejects.toMatchObject({
      code: 'Unreachable',
      message: expect.stringMatching(`n1: the bastion cannot reach 127.0.0.1 port ${port}`),
      details: { fix: expect.stringContaining('AllowTcpForwarding') },
    });
    await expect.poll(logins).toBe(0);
  });

  it('cycle is rejected instead of deadlocking', async () => {
    const sshConfig = join(folder, 'circle');
    writeFileSync(sshConfig, 'Host a\n ProxyJump b\nHost b\n ProxyJump a\n');
    const target = { name: 'n1', address: 'a', ssh: {}, become: { method: 'auto' } } as const;
    await expect(connect(target, { sshConfig })).rejects.toThrow(/form a cycle: b, a, b/);
  });
});
