import { setTimeout as sleep } from 'node:timers/promises';
import { resolveWithin } from '../core/async.ts';
import { connectionLost, errorMessage, KonvergeError } from '../core/errors.ts';
import { lockScript, parseLockResult } from './host-lock.ts';
import { openShell, type ShellConfig } from './shell/become.ts';
import { killScript, type Orphan, waitScript } from './shell/orphan.ts';
import type { Shell } from './shell/shell.ts';
import { type Dialer, HostKeyRejected, type Transport } from './transport.ts';

/** Everything needed to open a session's shell, and to replace it. */
export interface SessionConfig extends ShellConfig {
  readonly dial: Dialer;
}

interface ActiveShell {
  readonly transport: Transport;
  readonly shell: Shell;
}

/** Time for a disconnected shell to exit and release the host lock. */
const lockWaitMs = 10_000;
const killTimeoutMs = 12_000;

/** Maintains one transport and one shell for a session, and reopens either when it is lost. */
export class Reconnector {
  readonly #config: SessionConfig;
  readonly #closing = new AbortController();
  readonly #lostTransports = new WeakSet<Transport>();
  #current: ActiveShell;
  #orphan: Orphan | undefined;
  #lockHolder: string | undefined;
  #reconnecting: Promise<ActiveShell> | undefined;

  private constructor(config: SessionConfig, active: ActiveShell) {
    this.#config = config;
    this.#current = this.#watch(active);
  }

  /**
   * Connects without retrying, so that an unreachable host is reported immediately.
   * @throws KonvergeError Unreachable, BecomeFailed
   */
  static async open(config: SessionConfig): Promise<Reconnector> {
    return new Reconnector(config, await openActiveShell(config));
  }

  /**
   * Returns a live shell, reconnecting and reacquiring the host lock if necessary.
   * @throws KonvergeError ConnectionLost, BecomeFailed, Refused
   */
  acquire(): Promise<ActiveShell> {
    if (this.#current.shell.alive) return Promise.resolve(this.#current);
    this.#reconnecting ??= this.#reconnect().finally(() => {
      this.#reconnecting = undefined;
    });
    return this.#reconnecting;
  }

  /**
   * Kills a failed job, or records it as an orphan to be resolved before the next job.
   * @returns the error to throw
   */
  async recover(active: ActiveShell, error: unknown, repeatable: boolean): Promise<unknown> {
    const { shell } = active;
    if (shell.alive) return addHostContext(error, this.#config.host, await this.#kill(active));
    // The connection was lost. A read-only job can be killed; a change is given time to finish.
    this.#orphan = { id: shell.id, kill: repeatable };
    return addHostContext(error, this.#config.host, true);
  }

  async lock({ shell }: ActiveShell, holder: string): Promise<void> {
    await acquireHostLock(shell, holder, 0, this.#config);
    this.#lockHolder = holder;
  }

  async close(): Promise<void> {
    // Without a reason, Node creates an exception with a stack trace for every host.
    this.#closing.abort('closed');
    const { shell, transport } = this.#current;
    shell.end();
    // Wait for the shell to exit, so that the next run finds the lock released.
    if (this.#lockHolder !== undefined) await resolveWithin(shell.closed, 1000);
    await transport.close();
  }

  #watch(active: ActiveShell): ActiveShell {
    void active.transport.lost.then(() => this.#lostTransports.add(active.transport));
    // A shell that disconnects while idle may still hold the lock, and is safe to kill.
    void active.shell.closed.then(() => {
      if (this.#current === active) this.#orphan ??= { id: active.shell.id, kill: true };
    });
    return active;
  }

  async #reconnect(): Promise<ActiveShell> {
    const config = this.#config;
    const active = await this.#reopenShell();
    try {
      if (this.#closing.signal.aborted) throw connectionLost(`${config.host}: the session is closed`);
      if (this.#orphan !== undefined) await resolveOrphan(active.shell, this.#orphan, config);
      this.#orphan = undefined;
      if (this.#lockHolder !== undefined) await acquireHostLock(active.shell, this.#lockHolder, lockWaitMs, config);
      this.#current = this.#watch(active);
      return active;
    } catch (error) {
      await active.transport.close();
      throw error;
    }
  }

  async #reopenShell(): Promise<ActiveShell> {
    const { transport } = this.#current;
    if (!this.#lostTransports.has(transport)) {
      const shell = await openShellWithRetry(transport, this.#config).catch(() => undefined);
      if (shell !== undefined) return { transport, shell };
      await transport.close();
    }
    return reconnectWithBackoff(this.#config, this.#closing.signal);
  }

  /** Returns whether all processes of the shell were killed. */
  async #kill(active: ActiveShell): Promise<boolean> {
    const isKilled = (await resolveWithin(killRemoteShell(active, this.#config), killTimeoutMs)) === true;
    const isClosed = isKilled && (await resolveWithin(active.shell.closed, 2000)) !== undefined;
    this.#orphan = isClosed ? undefined : { id: active.shell.id, kill: true };
    if (!isClosed) await active.transport.close();
    return isKilled;
  }
}

function addHostContext(error: unknown, host: string, isKilled: boolean): unknown {
  if (!(error instanceof KonvergeError)) return error;
  const message = error.message.startsWith(host) ? error.message : `${host}: ${error.message}`;
  const warning = isKilled ? '' : '; the command could not be stopped and may still be running';
  const place = { host, ...error.details.place };
  return new KonvergeError(error.code, `${message}${warning}`, { ...error.details, place });
}

async function openActiveShell(config: SessionConfig): Promise<ActiveShell> {
  const transport = await config.dial();
  try {
    return { transport, shell: await openShellWithRetry(transport, config) };
  } catch (error) {
    await transport.close();
    throw error;
  }
}

/** Retries for up to `reconnectTimeoutMs`, unless the error is permanent. */
async function reconnectWithBackoff(config: SessionConfig, signal: AbortSignal): Promise<ActiveShell> {
  const { host, limits } = config;
  const deadline = performance.now() + limits.reconnectTimeoutMs;
  for (let attempt = 0; ; attempt++) {
    try {
      return await openActiveShell(config);
    } catch (error) {
      const delay = Math.min(500 * 2 ** attempt, 4000);
      if (isPermanent(error) || signal.aborted) throw error;
      if (performance.now() + delay > deadline) throw reconnectTimeoutError(host, limits.reconnectTimeoutMs, error);
      await sleep(delay, undefined, { signal }).catch(() => undefined);
    }
  }
}

/** A changed host key or a sudo failure is permanent. A rejected login is not: the host may still be booting. */
function isPermanent(error: unknown): boolean {
  if (!(error instanceof KonvergeError)) return false;
  return error.code === 'BecomeFailed' || error.cause instanceof HostKeyRejected;
}

function reconnectTimeoutError(host: string, timeoutMs: number, cause: unknown): KonvergeError {
  const reason = errorMessage(cause);
  const fix = cause instanceof KonvergeError ? cause.details.fix : undefined;
  return connectionLost(`${host}: connection lost and not restored within ${timeoutMs / 1000} s: ${reason}`, {
    place: { host },
    cause,
    fix: fix ?? 'check that the host is up, then run the command again; completed steps are not repeated',
  });
}

async function openShellWithRetry(transport: Transport, config: ShellConfig): Promise<Shell> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await openShell(transport, config);
    } catch (error) {
      // sshd briefly keeps counting a closed channel, which matters with MaxSessions 1.
      const isRefused = error instanceof Error && /open fail|refused to open a session/i.test(error.message);
      if (attempt === 10 || !isRefused) throw error;
      await sleep(50);
    }
  }
}

/** Kills a disconnected shell or waits for it to exit. Throws ConnectionLost if it is still running. */
async function resolveOrphan(shell: Shell, orphan: Orphan, { host, limits }: ShellConfig): Promise<void> {
  const script = orphan.kill ? killScript(orphan.id) : waitScript(orphan.id, limits.orphanTimeoutMs / 1000);
  const [result] = await shell.run({ scripts: [script.text] });
  if (result?.code === 0) return;
  const [pid] = orphan.id.split(' ');
  throw connectionLost(`${host}: a command from the lost connection is still running (process ${pid})`, {
    place: { host },
    touched: true,
    fix: `wait for it to finish (ps --ppid ${pid}), then run the command again`,
  });
}

/** Throws Refused, naming the holder, if another run has the lock. */
async function acquireHostLock(shell: Shell, holder: string, waitMs: number, config: ShellConfig): Promise<void> {
  const { lockFile } = config.limits;
  const script = lockScript(lockFile, holder, Math.ceil(waitMs / 1000));
  const [result] = await shell.run({ scripts: [script.text], bare: true });
  const refusal = parseLockResult(config.host, lockFile, result?.stdout.toString('utf8') ?? '');
  if (refusal !== undefined) throw refusal;
}

/** Kills a shell and its children over a second channel, or over a new connection if no second channel is allowed. */
async function killRemoteShell(active: ActiveShell, config: SessionConfig): Promise<boolean> {
  const killOver = async (transport: Transport): Promise<boolean> => {
    const secondShell = await openShell(transport, config);
    const [result] = await secondShell.run({ scripts: [killScript(active.shell.id).text] });
    secondShell.end();
    return result?.code === 0;
  };
  try {
    return await killOver(active.transport);
  } catch {
    const transport = await config.dial();
    const isKilled = await killOver(transport).catch(() => false);
    await transport.close();
    return isKilled;
  }
}
