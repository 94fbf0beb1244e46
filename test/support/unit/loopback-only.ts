import { BlockList, isIP } from 'node:net';

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8);
loopback.addAddress('::1', 'ipv6');

const isLoopback = (host: string): boolean =>
  host === 'localhost' || (isIP(host) !== 0 && loopback.check(host, isIP(host) === 6 ? 'ipv6' : 'ipv4'));

/** Returns the host in the arguments of `Socket.connect`. A Unix socket has none, and a port alone means localhost. */
function hostOf(args: readonly unknown[]): unknown {
  // net.connect passes its arguments as one array.
  const [first, second] = args.flat();
  if (typeof first !== 'object' || first === null) return second;
  return Reflect.get(first, 'path') ? undefined : Reflect.get(first, 'host');
}

/** Wraps `Socket.prototype.connect`, so that it throws before any packet or name lookup for another machine. */
export function loopbackOnly<This, Result>(connect: (this: This, ...args: never[]) => Result) {
  return function connectToLoopback(this: This, ...args: unknown[]): Result {
    const host = hostOf(args);
    if (typeof host === 'string' && !isLoopback(host)) {
      throw new Error(`a unit test cannot connect to ${host}: use a server on 127.0.0.1`);
    }
    return Reflect.apply(connect, this, args);
  };
}
