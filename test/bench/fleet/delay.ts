import { connect, createServer, type Server, type Socket } from 'node:net';

/** Forwards `port` + `shift` to `port`, delaying each direction by half of `roundTripMs`. */
export function startDelayProxy(port: number, shift: number, roundTripMs: number): Promise<Server> {
  const server = createServer((client) => {
    const upstream = connect(port, '127.0.0.1');
    forwardDelayed(client, upstream, roundTripMs / 2);
    forwardDelayed(upstream, client, roundTripMs / 2);
  });
  return new Promise((resolve) => server.listen(port + shift, '127.0.0.1', () => resolve(server)));
}

function forwardDelayed(from: Socket, to: Socket, ms: number): void {
  from.setNoDelay(true);
  from.on('data', (chunk) => setTimeout(() => to.write(chunk), ms));
  from.on('close', () => setTimeout(() => to.destroy(), ms));
  from.on('error', () => to.destroy());
}

/** Simulates a hung host: accepts connections and never responds. */
export function startSilentServer(port: number): Promise<Server> {
  const server = createServer((socket) => socket.on('error', () => undefined).resume());
  return new Promise((resolve) => server.listen(port, '127.0.0.1', () => resolve(server)));
}
