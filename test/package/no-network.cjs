// Preloaded into the commands under test: a TCP connection is recorded and fails before any packet or name lookup.
const { appendFileSync } = process.getBuiltinModule('node:fs');
const { Socket } = process.getBuiltinModule('node:net');

const connect = Reflect.get(Socket.prototype, 'connect');
Socket.prototype.connect = function (...args) {
  const [target] = args.flat();
  // tsx talks to its parent over a Unix socket.
  if (typeof target?.path === 'string') return connect.apply(this, args);
  appendFileSync(process.env.CONNECTION_LOG, `${JSON.stringify([target?.host, target?.port ?? target])}\n`);
  throw new Error('this test allows no connections');
};
