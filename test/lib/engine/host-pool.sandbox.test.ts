import { readFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { createHostPool, maxConcurrentConnects } from '../../../lib/engine/host-pool.ts';
import type { Host } from '../../../lib/inventory/types.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { prepareMachine, type Sshd, startSshd } from '../../support/sshd.ts';

const hostAt = (sshd: Sshd, name: string, port: number): Host => ({
  name,
  address: '127.0.0.1',
  groups: [],
  vars: {},
  local: false,
  become: { method: 'none' },
  ssh: { host: '127.0.0.1', port, user: 'root', identity: sshd.key, knownHosts: sshd.knownHosts },
});

it('hosts that accept a connection but never respond do not delay other hosts', async () => {
  prepareMachine();
  const sshd = await startSshd();
  const sockets = new Set<Socket>();
  const silent = createServer((socket) => void sockets.add(socket));
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  const { port } = z.object({ port: z.number() }).parse(silent.address());
  const dead = Array.from({ length: maxConcurrentConnects }, (_, i) => hostAt(sshd, `dead${i}`, port));
  const pool = createHostPool([...dead, hostAt(sshd, 'alive', sshd.port)], {
    check: true,
    onConnected: () => undefined,
  });
  const failed: string[] = [];
  const attempts = dead.map(({ name }) => pool.open(name).catch(() => failed.push(name)));
  await pool.open('alive');
  // The healthy host connected before any of the others timed out.
  expect(failed).toEqual([]);
  expect(sockets.size).toBe(maxConcurrentConnects);
  silent.close();
  for (const socket of sockets) socket.destroy();
  await Promise.all(attempts);
  expect(failed).toHaveLength(maxConcurrentConnects);
  await pool.close();
  await sshd.remove();
});

it('hosts that respond but log in slowly keep their connection slots', async () => {
  prepareMachine();
  const log = join(await tempDir(), 'logins');
  const slowLogin = `echo begin >>${log}; sleep 3; echo end >>${log}; eval "$SSH_ORIGINAL_COMMAND"`;
  const sshd = await startSshd({ config: `ForceCommand ${slowLogin}` });
  onTestFinished(() => sshd.remove());
  const hosts = Array.from({ length: maxConcurrentConnects + 1 }, (_, i) => hostAt(sshd, `slow${i}`, sshd.port));
  const pool = createHostPool(hosts, { check: true, onConnected: () => undefined });
  onTestFinished(() => pool.close());
  await Promise.all(hosts.map(({ name }) => pool.open(name)));
  // The last host is contacted only after one of the others has logged in.
  const events = readFileSync(log, 'utf8').trim().split('\n');
  expect(events).toHaveLength(2 * hosts.length);
  expect(events.indexOf('end')).toBeLessThanOrEqual(maxConcurrentConnects);
});
