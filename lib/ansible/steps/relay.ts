// Serves the requests of plugins/konverge_relay.py. Ansible thereby uses konverge's logins and terminal, and needs none
// of their secrets.

import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import { asKonvergeError, type KonvergeError } from '../../core/errors.ts';
import { commandSchema, runCommand } from './commands.ts';
import type { Job } from './targets.ts';

const requestSchema = z.discriminatedUnion('type', [
  commandSchema,
  z.object({ type: z.literal('reset'), host: z.string() }),
  // Sent before each task. An error stops the host.
  z.object({ type: z.literal('proceed') }),
  z.object({ type: z.literal('next-host'), index: z.number() }),
  z.object({ type: z.literal('prompt'), text: z.string(), isHidden: z.boolean() }),
]);
type Request = z.infer<typeof requestSchema>;

export interface RelayObserver {
  /** Whether the commands are those of the project's own playbook. */
  readonly isPlaybook: boolean;
  /** Called for each command on a host, which may be a delegate. */
  onCommand(host: string): void;
  /** Ansible gets only the message of the error. */
  onError(error: KonvergeError): void;
  onNote(text: string): void;
  /** Resolves once there is an `ansibleTask` with this index. */
  readonly waitForHost?: ((index: number) => Promise<string>) | undefined;
}

/** Listens on a Unix socket, which must be in a private directory. Each connection carries one request. */
export async function startRelay(path: string, job: Job, observer: RelayObserver): Promise<{ close(): void }> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket.once('close', () => sockets.delete(socket)));
    // Ansible closes the socket when a task times out.
    createInterface(socket.on('error', () => undefined))
      .on('error', () => undefined)
      .once('line', (line) => void respond(socket, line, job, observer));
  });
  await once(server.listen(path), 'listening');
  return {
    close() {
      server.close();
      // An idle process waits for the answer to its request.
      for (const socket of sockets) socket.destroy();
    },
  };
}

async function respond(socket: Socket, line: string, job: Job, observer: RelayObserver): Promise<void> {
  try {
    socket.end(JSON.stringify(await handle(requestSchema.parse(JSON.parse(line)), job, observer)));
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    observer.onError(error);
    socket.end(JSON.stringify({ error: error.message }));
  }
}

async function handle(request: Request, { run, invocation }: Job, observer: RelayObserver): Promise<object> {
  const { pool, ask } = invocation;
  switch (request.type) {
    case 'proceed':
      run.throwIfInterrupted();
      return {};
    case 'next-host':
      return { host: await observer.waitForHost?.(request.index) };
    case 'reset':
      await pool.reset(request.host);
      return {};
    case 'prompt':
      if (ask !== undefined) return { answer: await ask(request.text, request.isHidden) };
      observer.onNote(`there is no terminal, so Ansible continues without an answer to: ${request.text.trim()}`);
      return {};
    default: {
      observer.onCommand(request.host);
      const { code, stdout, stderr } = await runCommand(pool, request, observer.isPlaybook);
      return { code, stdout: stdout.toString('base64'), stderr: stderr.toString('base64') };
    }
  }
}
