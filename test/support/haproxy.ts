import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:https';
import { join } from 'node:path';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';

/** Runs the real haproxy until the test ends, without chroot or a user switch. */
export async function runHaproxy(folder: string, config: string, ...flags: string[]): Promise<ChildProcess> {
  await writeFile(join(folder, 'haproxy.cfg'), config.replaceAll(/^ +(?:chroot|user|group) .*\n/gm, ''));
  const running = spawn('haproxy', [...flags, '-db', '-f', join(folder, 'haproxy.cfg')], { stdio: 'ignore' });
  onTestFinished(() => void running.kill());
  return running;
}

interface Certificate {
  readonly key: string;
  readonly cert: string;
}

export async function selfSigned(folder: string): Promise<Certificate> {
  const [key, cert] = [join(folder, 'key.pem'), join(folder, 'cert.pem')];
  const args = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'];
  await promisify(execFile)('openssl', [...args, '-subj', '/CN=test', '-keyout', key, '-out', cert]);
  return { key: await readFile(key, 'utf8'), cert: await readFile(cert, 'utf8') };
}

interface ApiServer {
  ready: boolean;
  readonly backend: { readonly name: string; readonly address: string; readonly port: number };
}

/** A stub API server that serves /readyz and returns its name for any other path. */
export async function apiServer(name: string, certificate: Certificate): Promise<ApiServer> {
  const server = createServer(certificate, ({ url }, response) => {
    response.statusCode = url === '/readyz' && !stub.ready ? 500 : 200;
    response.end(name);
  });
  const stub: ApiServer = { ready: true, backend: { name, address: '127.0.0.1', port: await listen(server) } };
  return stub;
}

async function listen(server: Server): Promise<number> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  return address.port;
}

export async function freePort(): Promise<number> {
  const server = createServer();
  const port = await listen(server);
  server.close();
  return port;
}

export async function dial(port: number): Promise<TLSSocket> {
  const socket = connectTls({ port, host: '127.0.0.1', rejectUnauthorized: false });
  socket.on('error', () => {});
  onTestFinished(() => void socket.destroy());
  // Without a backend, haproxy accepts the connection and closes it.
  await new Promise<void>((resolve) => {
    socket.on('secureConnect', resolve).on('close', resolve);
  });
  return socket;
}

/** Opens `times` connections and returns the name of the API server that served each. */
export async function servedBy(port: number, times: number): Promise<readonly string[]> {
  return Promise.all(
    Array.from({ length: times }, async () => {
      const socket = await dial(port);
      let response = '';
      socket.on('data', (chunk: Buffer) => {
        response += chunk.toString();
      });
      socket.write('GET / HTTP/1.0\r\n\r\n');
      if (!socket.closed) await new Promise((resolve) => socket.on('close', resolve));
      return response.split('\r\n\r\n')[1] ?? 'none';
    }),
  );
}

export async function until(condition: () => Promise<boolean>): Promise<void> {
  for (let tries = 0; tries < 100; tries += 1) {
    if (await condition()) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error(`timed out waiting for ${condition.toString()}`);
}
