// Runs in the network namespace of the lab's mirror, in front of its web server and its registry.
// Arguments: SEED PORT_OFFSET [MISSING]. Prints `listening`, and then `ANSWER PATH` for each request.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { mirror } from '../../lab/layout.ts';

const [seed, portOffset, missing] = process.argv.slice(2);
const faults = ['503', '429', 'cut-before-headers', 'cut-in-body'] as const;
const attempts = new Map<string, number>();

/** Fails a fifth of the requests. The draw does not depend on the order of different requests. */
function drawFault({ socket, method, url }: IncomingMessage) {
  const key = `${socket.remoteAddress} ${method} ${url}`;
  const attempt = (attempts.get(key) ?? 0) + 1;
  attempts.set(key, attempt);
  return faults[createHash('sha256').update(`${seed} ${key} ${attempt}`).digest().readUInt32BE() % (faults.length * 5)];
}

/** The lab's registry has `coredns`. This one has only `coredns/coredns`, like registry.k8s.io. */
function pathOnMirror(url: string): string | undefined {
  if (missing !== undefined && new RegExp(missing).test(url)) return undefined;
  if (url.startsWith('/v2/coredns/coredns/')) return url.replace('/coredns', '');
  return url.startsWith('/v2/coredns/') ? undefined : url;
}

function sendHalf(answer: IncomingMessage, response: ServerResponse): void {
  let remaining = Math.floor(Number(answer.headers['content-length'] ?? 0) / 2);
  answer.on('end', () => response.destroy());
  answer.on('data', (chunk: Buffer) => {
    if (chunk.length < remaining) response.write(chunk);
    else {
      answer.removeAllListeners('data').removeAllListeners('end').destroy();
      response.write(chunk.subarray(0, remaining), () => response.destroy());
    }
    remaining -= chunk.length;
  });
}

function serve(port: number, incoming: IncomingMessage, response: ServerResponse): void {
  const { method, headers, url = '/' } = incoming;
  const [fault, path] = [drawFault(incoming), pathOnMirror(url)];
  console.log(`${fault ?? (path === undefined ? 'missing' : 'forwarded')} ${url}`);
  if (fault === '503' || fault === '429') response.writeHead(Number(fault)).end('Try again later\n');
  else if (fault === 'cut-before-headers') response.destroy();
  else if (path === undefined) response.writeHead(404).end();
  else {
    const forwarded = request({ host: '127.0.0.1', port, method, path, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      if (fault === 'cut-in-body') sendHalf(answer, response);
      else answer.pipe(response);
    });
    forwarded.on('error', () => response.destroy()).end();
  }
}

for (const port of [mirror.port, mirror.registryPort]) {
  const server = createServer((incoming, response) => serve(port, incoming, response));
  await once(server.listen(port + Number(portOffset), '0.0.0.0'), 'listening');
}
console.log('listening');
