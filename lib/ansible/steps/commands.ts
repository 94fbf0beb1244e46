// Runs the commands and file transfers of Ansible's tasks in konverge's sessions.

import { closeSync, createReadStream, openSync, statSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import type { RunOptions, Session } from '../../connection/session.ts';
import { maxTimeoutMs } from '../../core/async.ts';
import { asKonvergeError } from '../../core/errors.ts';
import { secret } from '../../core/secret.ts';
import type { SharedHostPool } from '../../engine/host-pool.ts';
import type { CommandResult } from '../../resources/contract.ts';
import { type Script, sh } from '../../script/sh.ts';

const target = {
  host: z.string(),
  /** Null for the SSH user of the inventory. */
  user: z.string().nullable(),
  become: z.boolean(),
  /** The password that Ansible has for the task, for example from `vars_files`. */
  becomePassword: z.string().optional(),
};
export const commandSchema = z.discriminatedUnion('type', [
  z.object({ ...target, type: z.literal('exec'), command: z.string(), stdin: z.string() }),
  z.object({ ...target, type: z.enum(['put', 'fetch']), local: z.string(), remote: z.string() }),
]);
type Command = z.infer<typeof commandSchema>;

/** A task without `become` runs in a login of its own, which has the environment and groups that it has under Ansible. */
async function openSession(pool: SharedHostPool, request: Command): Promise<Session> {
  const { host, user, become } = request;
  const becomePassword = request.becomePassword === undefined ? undefined : secret(request.becomePassword);
  if (user !== null) return pool.openLogin(host, { user, become, becomePassword });
  if (becomePassword !== undefined) await pool.offerBecomePassword(host, becomePassword);
  if (become) return (await pool.open(host)).session;
  // This takes the host's lock. The task itself needs no root.
  await pool.open(host).catch((error: unknown) => {
    if (asKonvergeError(error).code !== 'BecomeFailed') throw error;
  });
  return pool.openLogin(host, { become });
}

export async function runCommand(pool: SharedHostPool, request: Command, isPlaybook: boolean): Promise<CommandResult> {
  const session = await openSession(pool, request);
  const run = async (command: Script, options: RunOptions): Promise<CommandResult> => {
    // Ansible's tasks have no time limit of their own.
    const [result] = await session.run([inLoginEnvironment(command, isPlaybook)], {
      ...options,
      timeoutMs: maxTimeoutMs,
    });
    if (result === undefined) throw new Error('the session returned no result');
    return result;
  };
  if (request.type === 'exec') return run(sh`eval ${request.command}`, { stdin: Buffer.from(request.stdin, 'base64') });
  const { local, remote } = request;
  if (request.type === 'fetch') return saveOutput(local, (onStdout) => run(sh`cat -- ${remote}`, { onStdout }));
  const stdin = { size: statSync(local).size, chunks: () => createReadStream(local) };
  return run(sh`umask 077; cat >${remote}`, { stdin });
}

/** konverge's shell has its own PATH, and the C locale, which a package such as PostgreSQL would take as the host's. */
const inLoginEnvironment = (command: Script, isPlaybook: boolean): Script => sh`unset LC_ALL
PATH=\${KONVERGE_LOGIN_PATH:-$PATH}
for file in /etc/locale.conf /etc/default/locale; do
  # shellcheck source=/dev/null
  if [ -r "$file" ]; then set -a; . "$file"; set +a; fi
done
cd 2>/dev/null || :
${isPlaybook ? enterLoginHome : addSystemPath}
${command}`;

/** sudo, doas and su keep the working directory of the login. Only plain names are safe in `eval`, which needs no getent. */
const enterLoginHome = sh`case \${KONVERGE_LOGIN_USER:-} in
  '') ;;
  *[!A-Za-z0-9._-]*) cd "$(getent passwd "$KONVERGE_LOGIN_USER" | cut -d: -f6)" 2>/dev/null || : ;;
  *) eval "cd ~$KONVERGE_LOGIN_USER" 2>/dev/null || : ;;
esac`;

/** The tasks of a role or module find the programs that konverge's resources find, after those of the login. */
const addSystemPath = sh`for folder in /usr/local/sbin /usr/local/bin /usr/sbin /usr/bin /sbin /bin; do
  case :$PATH: in *:"$folder":*) ;; *) PATH=$PATH:$folder ;; esac
done`;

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
