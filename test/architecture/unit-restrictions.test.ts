import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { Socket } from 'node:net';
import { homedir } from 'node:os';
import { expect, inject, test, vi } from 'vitest';
import { sh } from '../../lib/script/sh.ts';
import { runOn } from '../support/resource-harness.ts';
import { loopbackOnly } from '../support/unit/loopback-only.ts';

// This is a unit test, so test/support/unit/restrict.ts applies to it.

const programs = ['sh', 'cat', 'node', 'git', 'curl', 'ssh', 'openssl', 'unshare', 'apt-get', 'python3', 'npm'];
const findPrograms = sh`for name in ${programs}; do if command -v "$name" >/dev/null; then echo "$name"; fi; done`;

test('a child process and a script of the harness find only base programs', async () => {
  expect(spawnSync('sh', ['-c', findPrograms.text], { encoding: 'utf8' }).stdout).toBe('sh\ncat\nnode\n');
  expect(String((await runOn('dash', findPrograms)).stdout)).toBe('sh\ncat\nnode\n');
});

test('scripts run as the user that the setup chose, who has a home of their own', async () => {
  const { user, home } = inject('unitEnvironment');
  const { stdout } = await runOn('dash', sh`id -u; echo "$HOME"`);
  expect(String(stdout)).toBe(`${user?.uid ?? process.getuid?.()}\n${home}\n`);
  expect(homedir()).toBe(home);
  expect(() => readdirSync(home)).not.toThrow();
});

test('sockets connect through the guard', () => {
  expect(Reflect.get(Socket.prototype, 'connect').name).toBe(loopbackOnly(() => {}).name);
});

// The guard wraps a stub here, so nothing connects.
test.each([
  [[{ host: '127.0.0.1', port: 80 }]],
  [[[{ host: '127.60.1.11', port: 80 }, null]]],
  [[{ host: '::1', port: 80 }]],
  [[{ port: 80 }]],
  [[80, 'localhost']],
  [[80]],
  [['/tmp/socket']],
  [[{ path: '/tmp/socket', host: 'example.test' }]],
])('the guard passes on %j', (args) => {
  const connect = vi.fn<() => void>();
  loopbackOnly(connect)(...args);
  expect(connect).toHaveBeenCalledWith(...args);
});

test.each([
  [[{ host: '192.0.2.1', port: 80 }]],
  [[[{ host: 'example.test', port: 443, path: null }, null]]],
  [[{ host: '2001:db8::1', port: 80 }]],
  [[80, '127.0.0.1.example.test']],
])('the guard refuses %j', (args) => {
  const connect = vi.fn<() => void>();
  expect(() => loopbackOnly(connect)(...args)).toThrow('a unit test cannot connect to');
  expect(connect).not.toHaveBeenCalled();
});
