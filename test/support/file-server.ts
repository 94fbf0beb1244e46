import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

export interface FileServer {
  readonly url: string;
  /** The received requests in order, such as `GET /x bytes=3-`. */
  readonly requests: string[];
}

export interface ServedFile {
  readonly body?: Buffer;
  readonly status?: number;
  /** Requires basic authentication as `USER:PASSWORD`. */
  readonly login?: string;
  /** Closes the first connection after this many bytes. */
  readonly cutAt?: number;
  /** Applies `cutAt` to every connection. */
  readonly cutAlways?: boolean;
  /** Stops sending after this many bytes and keeps the connection open. */
  readonly stallAt?: number;
  /** Honors Range headers. Default: true. */
  readonly ranges?: boolean;
}

/** Starts an HTTP server on loopback that is closed when the test finishes. */
export async function serve(files: Readonly<Record<string, ServedFile>>): Promise<FileServer> {
  const requests: string[] = [];
  const cut = new Set<string>();
  const server = createServer((request, response) => {
    const path = request.url ?? '';
    requests.push(`GET ${path} ${request.headers.range ?? ''}`.trim());
    const { cutAt, cutAlways = false, ...served } = files[path] ?? { status: 404 };
    const cutNow = cutAt !== undefined && (cutAlways || !cut.has(path)) ? cutAt : undefined;
    cut.add(path);
    const isAllowed = served.login === undefined || request.headers.authorization === `Basic ${btoa(served.login)}`;
    respond(request, response, isAllowed ? served : { status: 401 }, cutNow);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return { url: `http://127.0.0.1:${getPort(server)}`, requests };
}

function respond(
  request: IncomingMessage,
  response: ServerResponse,
  served: ServedFile,
  cutAt: number | undefined,
): void {
  const { body = Buffer.from('error'), status = 200, ranges = true, stallAt } = served;
  const from = Number(/^bytes=(\d+)-/.exec(request.headers.range ?? '')?.[1] ?? 0);
  const partial = ranges && from > 0;
  if (partial && from >= body.length) {
    response.writeHead(416, { 'Content-Range': `bytes */${body.length}` }).end();
    return;
  }
  const sent = partial ? body.subarray(from) : body;
  const range = partial ? { 'Content-Range': `bytes ${from}-${body.length - 1}/${body.length}` } : {};
  response.writeHead(partial ? 206 : status, { 'Content-Length': sent.length, ...range });
  if (stallAt !== undefined) response.write(sent.subarray(0, stallAt));
  else if (cutAt === undefined) response.end(sent);
  else response.write(sent.subarray(0, cutAt), () => response.socket?.destroy());
}

const isAddress = (value: unknown): value is AddressInfo =>
  typeof value === 'object' && value !== null && 'port' in value;

function getPort(server: Server): number {
  const address = server.address();
  return isAddress(address) ? address.port : 0;
}
