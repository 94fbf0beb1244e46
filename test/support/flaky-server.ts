import { hash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import type { FileServer } from './file-server.ts';
import { stubCommands } from './stub-commands.ts';

/** A status without a body, or the place at which the connection ends. */
export type Fault = number | 'close' | 'reset' | 'body';

/** Returns the fault for a request, if any. `count` is the number of earlier requests for that path. */
export type FaultPlan = (path: string, count: number) => Fault | undefined;

export const transientFaults: readonly Fault[] = [503, 429, 'close', 'reset', 'body'];

export const failOneFifth =
  (seed: number): FaultPlan =>
  (path, count) =>
    transientFaults[hash('sha256', `${seed} ${path} ${count}`, 'buffer').readUInt32BE() % (5 * transientFaults.length)];

/** Serves a directory on loopback until the test finishes. It ignores ranges. */
export async function serveFlaky(folder: string, plan: FaultPlan): Promise<FileServer> {
  const requests: string[] = [];
  const server = createServer(({ url = '', socket }, response) => {
    const fault = plan(url, requests.filter((path) => path === url).length);
    requests.push(url);
    const file = join(folder, decodeURIComponent(url));
    if (fault === 'close') socket.destroy();
    else if (fault === 'reset') socket.resetAndDestroy();
    else if (typeof fault === 'number') response.writeHead(fault, { 'Content-Length': 0 }).end();
    else if (!existsSync(file)) response.writeHead(404, { 'Content-Length': 0 }).end();
    else {
      const body = readFileSync(file);
      response.writeHead(200, { 'Content-Length': body.length });
      if (fault === undefined) response.end(body);
      else response.write(body.subarray(0, body.length / 2), () => socket.destroy());
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const { port } = z.object({ port: z.number() }).parse(server.address());
  return { url: `http://127.0.0.1:${port}`, requests };
}

/** The body of a stub for sleep(1), which shortens the pauses between attempts. */
export const shortSleep = 'exec /bin/sleep 0.02';

/** Puts that stub on the PATH of this process, for the transfers that run on the controller. */
export async function useShortSleep(): Promise<void> {
  vi.stubEnv('PATH', `${await stubCommands({ sleep: shortSleep })}:${process.env['PATH']}`);
}
