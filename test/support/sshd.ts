import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Target } from '../../lib/connection/index.ts';
import type { BecomeSettings, SshSettings } from '../../lib/inventory/types.ts';
import { requireTier } from './require-tier.ts';

/** Local users that the tests create. `root` authenticates with the same key. */
export const users = {
  /** Has sudo with a password, which is also the login password. */
  asking: 'kv-asking',
  /** Has passwordless sudo, and bash with a .bashrc that prints text. */
  trusted: 'kv-trusted',
  /** Has no sudo rights. */
  plain: 'kv-plain',
} as const;
export const password = 'right-Horse 9 "x\'';

// Test files start concurrently; one creates the users while the others wait on a lock.
const prepare = `
set -eu
[ "$(cat /run/konverge-test.ready 2>/dev/null)" != "$STAMP" ] || exit 0
mkdir -p /run/sshd
for user in ${users.asking} ${users.trusted} ${users.plain}; do
  id "$user" >/dev/null 2>&1 || useradd --create-home --shell /bin/sh "$user"
done
usermod --shell /bin/bash ${users.trusted}
usermod --password '*' ${users.trusted}
usermod --password '*' ${users.plain}
printf '%s:%s\\n' ${users.asking} "$PASSWORD" ${users.plain} "$PASSWORD" | chpasswd
printf 'echo "welcome, this is noise"; echo "noise too" >&2\\n' >/home/${users.trusted}/.bashrc
umask 0337
printf '%s ALL=(ALL) ALL\\n%s ALL=(ALL) NOPASSWD: ALL\\n' ${users.asking} ${users.trusted} >/etc/sudoers.d/kv-test
umask 022
printf '%s\\n' "$STAMP" >/run/konverge-test.ready
`;

/** Creates the test users, once per machine. Requires root. */
export function prepareMachine(): void {
  requireTier('sandbox', 'sshd or the test users');
  if (process.getuid?.() !== 0) throw new Error('the connection tests start a real sshd and need root');
  const stamp = createHash('sha256').update(prepare).update(password).digest('hex');
  const run = spawnSync('flock', [join(tmpdir(), 'konverge-test.lock'), 'sh', '-c', prepare], {
    encoding: 'utf8',
    env: { ...process.env, PASSWORD: password, STAMP: stamp },
  });
  if (run.status !== 0) throw new Error(`this machine could not be prepared for the tests:\n${run.stderr}`);
}

export interface Sshd {
  readonly port: number;
  readonly folder: string;
  /** A known_hosts file with this server's key. */
  readonly knownHosts: string;
  /** The private key that authenticates every user. */
  readonly key: string;
  readonly pid: number;
  /** The public host key: `ssh-ed25519 AAAA…`. */
  readonly hostKey: string;
  target(ssh?: SshSettings, become?: BecomeSettings): Target;
  /** Returns the PIDs of sshd's per-connection processes. */
  sessions(): readonly number[];
  /** Kills the listener and all connections. */
  stop(): Promise<void>;
  start(): Promise<void>;
  remove(): Promise<void>;
}

export interface SshdOptions {
  /** Additional lines for sshd_config(5). */
  readonly config?: string;
  readonly hostKeyTypes?: readonly string[];
  /** Gives the server a private /run and therefore its own host lock, so that it acts as a separate host. */
  readonly ownRun?: boolean;
  /** A command to run the server under, such as that of a sandbox. */
  readonly wrap?: readonly string[] | undefined;
  /** The log file. */
  readonly log?: string;
}

/** Starts a real sshd on a free port of 127.0.0.1, with its files in a temporary directory. */
export async function startSshd({
  config = '',
  hostKeyTypes = ['ed25519'],
  ownRun = false,
  wrap = ownRun ? ['unshare', '--mount', 'sh', '-c', withPrivateRun, 'sh'] : [],
  log = '/dev/null',
}: SshdOptions = {}): Promise<Sshd> {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-sshd-'));
  const port = await freePort();
  const key = join(folder, 'id');
  keygen('ed25519', key);
  chmodSync(folder, 0o755);
  const hostKeys = hostKeyTypes.map((type) => join(folder, `host_${type}`));
  for (const [i, file] of hostKeys.entries()) keygen(hostKeyTypes[i] ?? 'ed25519', file);
  const hostKey = readFileSync(`${hostKeys[0]}.pub`, 'utf8').split(' ').slice(0, 2).join(' ');
  writeFileSync(join(folder, 'authorized_keys'), readFileSync(`${key}.pub`), { mode: 0o644 });
  const knownHosts = join(folder, 'known_hosts');
  writeFileSync(knownHosts, `[127.0.0.1]:${port} ${hostKey}\n`);
  writeFileSync(join(folder, 'sshd_config'), sshdConfig(folder, port, hostKeys, config));
  let daemon = await launch(folder, port, wrap, log);
  const stop = async (): Promise<void> => {
    for (const pid of descendants(daemon.pid ?? 0)) kill(pid);
    daemon.kill('SIGKILL');
    await sleep(20);
  };
  return {
    port,
    folder,
    knownHosts,
    key,
    hostKey,
    get pid() {
      return daemon.pid ?? 0;
    },
    target: (ssh = {}, become = { method: 'auto' }) => ({
      name: 'n1',
      address: '127.0.0.1',
      become,
      ssh: { port, user: 'root', identity: key, knownHosts, ...ssh },
    }),
    sessions: () => descendants(daemon.pid ?? 0).filter((pid) => /^sshd(-session)?:/.test(readCommandLine(pid))),
    stop,
    async start() {
      daemon = await launch(folder, port, wrap, log);
    },
    async remove() {
      await stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Since OpenSSH 9.8, sshd blocks an address after failed logins. Older versions reject the setting. */
const hasPenalties = (): boolean =>
  spawnSync('/usr/sbin/sshd', ['-G', '-f', '/dev/null']).stdout.includes('persourcepenalties');

function sshdConfig(folder: string, port: number, hostKeys: readonly string[], config: string): string {
  return [
    // The first value of a setting wins, so the test's lines come first.
    config,
    `Port ${port}`,
    'ListenAddress 127.0.0.1',
    ...hostKeys.map((file) => `HostKey ${file}`),
    `AuthorizedKeysFile ${folder}/authorized_keys`,
    'PidFile none',
    // OpenSSH would choose a post-quantum key exchange, which costs ten times as much.
    'KexAlgorithms curve25519-sha256',
    'UsePAM no',
    'StrictModes no',
    'PermitRootLogin yes',
    'PasswordAuthentication yes',
    'KbdInteractiveAuthentication no',
    'MaxStartups 100',
    // All tests connect from one address, and some fail to log in on purpose.
    ...(hasPenalties() ? ['PerSourcePenalties no'] : []),
    'UseDNS no',
    'LogLevel ERROR',
    // Keeps bash from reading root's ~/.bashrc, which may be slow on this machine.
    'Match User root',
    '  SetEnv SHLVL=5',
    '',
  ].join('\n');
}

const withPrivateRun = 'mount -t tmpfs none /run && mkdir /run/sshd && exec "$@"';

async function launch(folder: string, port: number, wrap: readonly string[], log: string): Promise<ChildProcess> {
  const sshd = ['/usr/sbin/sshd', '-D', '-E', log, '-f', join(folder, 'sshd_config')];
  const [program = '', ...args] = [...wrap, ...sshd];
  const daemon = spawn(program, args, { stdio: 'ignore' });
  for (let tries = 0; tries < 200; tries++) {
    if (daemon.exitCode !== null) throw new Error(`sshd exited with ${daemon.exitCode}`);
    if (await isListening(port)) return daemon;
    await sleep(20);
  }
  throw new Error('sshd did not start');
}

export function keygen(type: string, file: string, passphrase = ''): void {
  const run = spawnSync('ssh-keygen', ['-q', '-t', type, '-N', passphrase, '-f', file], { encoding: 'utf8' });
  if (run.status !== 0) throw new Error(run.stderr);
}

export async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  if (address === null || typeof address === 'string') throw new Error('no port');
  return address.port;
}

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.on('data', () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
    socket.on('close', () => resolve(false));
  });
}

/** Returns all descendants of `pid`, from proc(5). */
export function descendants(pid: number): readonly number[] {
  const { stdout } = spawnSync('sh', ['-c', 'cat /proc/[0-9]*/stat 2>/dev/null'], { encoding: 'latin1' });
  const parents = stdout.split('\n').flatMap((line) => {
    const rest = line.slice(line.lastIndexOf(')') + 2).split(' ');
    return line === '' ? [] : [{ pid: Number.parseInt(line, 10), parent: Number(rest[1]) }];
  });
  const pids = [pid];
  for (const ancestor of pids)
    pids.push(...parents.filter(({ parent }) => parent === ancestor).map((child) => child.pid));
  return pids.slice(1);
}

export function readCommandLine(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'latin1').replaceAll('\0', ' ');
  } catch {
    return '';
  }
}

export function kill(pid: number, signal: NodeJS.Signals = 'SIGKILL'): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}

/** Returns the PIDs with exactly this command line. Tests use unique commands. */
export function findPids(command: string): readonly number[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return pids.map(Number).filter((pid) => readCommandLine(pid).trim() === command);
}

export const isRunning = (command: string): boolean => findPids(command).length > 0;
