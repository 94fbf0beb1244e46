import { Socket } from 'node:net';
import { inject } from 'vitest';
import { loopbackOnly } from './loopback-only.ts';

// Runs before each unit test file, and takes away what such a file must not need: root, the network and other programs.

const { path, home, user } = inject('unitEnvironment');

// The resource harness reads KONVERGE_TEST_PATH in place of the system's PATH.
Object.assign(process.env, { PATH: path, KONVERGE_TEST_PATH: path, HOME: home });
// Tests write and delete the state of a local host, which must be below this home.
delete process.env['XDG_STATE_HOME'];

if (user !== undefined && process.getuid?.() === 0) {
  process.setgroups?.([]);
  process.setgid?.(user.gid);
  process.setuid?.(user.uid);
}

// Files share a worker, so an earlier one may have wrapped it.
const connect = Reflect.get(Socket.prototype, 'connect');
if (connect.name !== 'connectToLoopback') Socket.prototype.connect = loopbackOnly(connect);
