import { createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { connectsAtOnce, fleetOf } from '../../lib/engine/fleet.ts';
import type { Host } from '../../lib/inventory/types.ts';
import { prepareMachine, type Sshd, startSshd } from '../connection/sshd.ts';

const hostAt = (sshd: Sshd, name: string, at: number): Host => ({
  name,
  address: '127.0.0.1',
  groups: [],
  vars: {},
  local: false,
  become: { method: 'none' },
  ssh: { host: '127.0.0.1', port: at, user: 'root', identity: sshd.key, knownHosts: sshd.knownHosts },
});

it('hosts that take a connection and say nothing keep nobody else waiting for their timeout', async () => {
  prepareMachine();
  const sshd = await startSshd();
  const sockets = new Set<Socket>();
  const silent = createServer((socket) => void sockets.add(socket));
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  const { port } = z.object({ port: z.number() }).parse(silent.address());
  const dead = Array.from({ length: connectsAtOnce }, (_, i) => hostAt(sshd, `dead${i}`, port));
  const fleet = fleetOf([...dead, hostAt(sshd, 'alive', sshd.port)], { check: true, connected: () => undefined });
  const failures = dead.map(({ name }) =>
    fleet.open(name).then(
      () => 'open',
      () => 'failed',
    ),
  );
  const began = performance.now();
  await fleet.open('alive');
  // Their timeout is 15 s.
  expect(performance.now() - began).toBeLessThan(10_000);
  expect(sockets.size).toBe(connectsAtOnce);
  silent.close();
  for (const socket of sockets) socket.destroy();
  expect(new Set(await Promise.all(failures))).toEqual(new Set(['failed']));
  await fleet.close();
  await sshd.remove();
});

it('hosts that answer and are slow to let us in are not joined by ever more', async () => {
  prepareMachine();
  const sshd = await startSshd({ config: 'ForceCommand sleep 4; eval "$SSH_ORIGINAL_COMMAND"' });
  onTestFinished(() => sshd.remove());
  const hosts = Array.from({ length: connectsAtOnce + 1 }, (_, i) => hostAt(sshd, `slow${i}`, sshd.port));
  const fleet = fleetOf(hosts, { check: true, connected: () => undefined });
  onTestFinished(() => fleet.close());
  const began = performance.now();
  await Promise.all(hosts.map(({ name }) => fleet.open(name)));
  // The last is called when one of the others is in, and takes as long.
  expect(performance.now() - began).toBeGreaterThan(8000);
});
