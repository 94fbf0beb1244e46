// Serves plugins/connection/konverge.py. Ansible thereby uses konverge's logins, and needs none of their secrets.

import { once } from 'node:events';
import { closeSync, createReadStream, openSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import type { RunOptions, Session } from '../../connection/session.ts';
import { maxTimeoutMs } from '../../core/async.ts';
import { errorMessage } from '../../core/errors.ts';
import { localUserName } from '../../core/local-user.ts';
import type { CommandResult } from '../../resources/contract.ts';
import { asUser } from '../../resources/exec-options.ts';
import { type Script, sh } from '../../script/sh.ts';

const target = { host: z.string(), become: z.boolean() };
const requestSchema = z.discriminatedUnion('type', [
  z.object({ ...target, type: z.literal('exec'), command: z.string(), stdin: z.string() }),
  z.object({ ...target, type: z.enum(['put', 'fetch']), local: z.string(), remote: z.string() }),
]);
type Request = z.infer<typeof requestSchema>;

type OpenSession = (host: string) => Promise<Session>;

/** Listens on a Unix socket, which must be in a private directory. Each connection carries one request. */
export async function startRelay(path: string, open: OpenSession): Promise<Server> {
  const server = createServer((socket) => {
    // Ansible closes the socket when a task times out.
    createInterface(socket.on('error', () => undefined))
      .on('error', () => undefined)
      .once('line', (line) => void respond(socket, line, open));
  });
  await once(server.listen(path), 'listening');
  return server;
}

async function respond(socket: Socket, line: string, open: OpenSession): Promise<void> {
  try {
    const request = requestSchema.parse(JSON.parse(line));
    const { code, stdout, stderr } = await execute(request, await open(request.host));
    socket.end(JSON.stringify({ code, stdout: stdout.toString('base64'), stderr: stderr.toString('base64') }));
  } catch (error) {
    socket.end(JSON.stringify({ error: errorMessage(error) }));
  }
}

async function execute(request: Request, session: Session): Promise<CommandResult> {
  const user = request.become ? undefined : await findLoginUser(session);
  const run = async (command: Script, options: RunOptions): Promise<CommandResult> => {
    const script = user === undefined ? inLoginEnvironment(command) : asUser(user, inLoginEnvironment(command));
    // Ansible's tasks have no time limit of their own.
    const [result] = await session.run([script], { ...options, timeoutMs: maxTimeoutMs });
    if (result === undefined) throw new Error('the session returned no result');
    return result;
  };
  if (request.type === 'exec') return run(sh`eval ${request.command}`, { stdin: Buffer.from(request.stdin, 'base64') });
  const { local, remote } = request;
  if (request.type === 'fetch') return saveOutput(local, (onStdout) => run(sh`cat -- ${remote}`, { onStdout }));
  const stdin = { size: statSync(local).size, chunks: () => createReadStream(local) };
  return run(sh`umask 077; cat >${remote}`, { stdin });
}

/** konverge's shell has the C locale, which a package such as PostgreSQL would take as the host's. */
const inLoginEnvironment = (command: Script): Script => sh`unset LC_ALL
for file in /etc/locale.conf /etc/default/locale; do
  # shellcheck source=/dev/null
  if [ -r "$file" ]; then set -a; . "$file"; set +a; fi
done
cd 2>/dev/null || :
${command}`;

/** Returns the user who logged in, unless the shell still runs as that user. */
async function findLoginUser(session: Session): Promise<string | undefined> {
  const script = sh`user=${localUserName()}; user=\${KONVERGE_LOGIN_USER:-$user}
[ "$user" = "$(id -un)" ] || echo "$user"`;
  const [result] = await session.run([script], { repeatable: true });
  return result?.stdout.toString().trim() || undefined;
}

async function saveOutput(
  path: string,
  run: (onStdout: (chunk: Buffer) => void) => Promise<CommandResult>,
): Promise<CommandResult> {
  const file = openSync(path, 'w');
  const errors: unknown[] = [];
  const result = await run((chunk) => {
    try {
      writeFileSync(file, chunk);
    } catch (error) {
      errors.push(error);
    }
  }).finally(() => closeSync(file));
  if (errors.length > 0) throw errors[0];
  return result;
}
