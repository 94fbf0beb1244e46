import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { chmodSync, closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Target } from '../../lib/connection/index.ts';
import type { BecomeSettings, SshSettings } from '../../lib/inventory/types.ts';
import { requireTier } from './require-tier.ts';
import { type Account, createAccountsScript } from './test-accounts.ts';

export { password, users } from './test-accounts.ts';

/** @throws Error unless this test may start sshd. The test users exist only for each server, so nothing is changed. */
export function prepareMachine(): void {
  requireTier('sandbox', 'sshd or the test users');
  if (process.getuid?.() !== 0) throw new Error('the connection tests start a real sshd and need root');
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
  /** Accounts in addition to `users`. */
  readonly accounts?: readonly Account[];
  /** The log file. */
  readonly log?: string;
  /** The absolute path of sshd. */
  readonly program?: string;
}

/** Starts a real sshd on a free port of 127.0.0.1, with its files in a temporary directory and its accounts in a mount namespace. */
export async function startSshd({
  config = '',
  hostKeyTypes = ['ed25519'],
  ownRun = false,
  wrap = ownRun ? ['unshare', '--mount', 'sh', '-c', withPrivateRun, 'sh'] : [],
  accounts = [],
  log = '/dev/null',
  program = '/usr/sbin/sshd',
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
  const prepare = join(folder, 'prepare.sh');
  writeFileSync(prepare, `${createAccountsScript(accounts)}mkdir -p /run/sshd\nexec "$@"\n`, { mode: 0o600 });
  // `wrap` may enter the mount namespace of a sandbox, or none.
  const inNamespace = ['unshare', '--mount', ...wrap, 'sh', prepare, program];
  let daemon = await launch(folder, port, inNamespace, log);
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
      daemon = await launch(folder, port, inNamespace, log);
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

async function launch(folder: string, port: number, command: readonly string[], log: string): Promise<ChildProcess> {
  const options = ['-D', '-E', log, '-f', join(folder, 'sshd_config')];
  const [program = '', ...args] = [...command, ...options];
  const errors = join(folder, 'errors');
  const stderr = openSync(errors, 'w');
  const daemon = spawn(program, args, { stdio: ['ignore', 'ignore', stderr] });
  closeSync(stderr);
  for (let tries = 0; tries < 3000; tries++) {
    if (daemon.exitCode !== null)
      throw new Error(`sshd exited with ${daemon.exitCode}: ${readFileSync(errors, 'utf8')}`);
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
