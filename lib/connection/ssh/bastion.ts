import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { badInput, unreachable } from '../../core/errors.ts';
import type { SshSettings } from '../../inventory/types.ts';
import type { ConnectOptions } from '../target.ts';
import { type LoginContext, logIn, openTcp, type SshClient } from './client.ts';
import { parseJump, resolveSshHost, type SshHost } from './host.ts';
import { isDroppedBeforeHandshake } from './login-error.ts';

interface Bastion {
  readonly opening: Promise<SshClient>;
  refCount: number;
}

// All hosts behind a bastion share one connection, because a login per host would hit its MaxStartups.
const bastions = new Map<string, Bastion>();

export interface RouteContext {
  readonly name: string;
  readonly timeoutMs: number;
  readonly options: ConnectOptions;
  /** The target's settings. Its key and host key policy also apply to the bastions; its password does not. */
  readonly settings: SshSettings;
  /** The bastions whose own route is being opened, for cycle detection. */
  readonly dependents?: readonly string[];
}

/** Logs in to a host, directly or through its chain of bastions. `login` overrides what only applies to this hop. */
export async function connectToHost(
  host: SshHost,
  context: RouteContext,
  login: Partial<Pick<LoginContext, 'name' | 'onHostKey'>>,
): Promise<SshClient> {
  const logInOver = (openStream: () => Promise<Duplex>): Promise<SshClient> =>
    logInWithRetry({ ...context, ...login, host, openStream });
  if (host.jumps.length === 0) return logInOver(() => openTcp(host, context.timeoutMs));
  const settings = withBastionSettings(host, context.settings);
  const bastion = await acquireBastion(host.jumps, { ...context, settings });
  try {
    const client = await logInOver(() => forwardPort(bastion.client, host, context));
    void client.lost.then(bastion.release);
    return client;
  } catch (error) {
    await bastion.release();
    throw error;
  }
}

async function acquireBastion(
  jumps: readonly string[],
  context: RouteContext,
): Promise<{ readonly client: SshClient; readonly release: () => Promise<void> }> {
  assertNoCycle(jumps, context);
  const { identity, knownHosts, hostKeys } = bastionSettings(context.settings);
  // The cache key needs no secret, because the same identity implies the same passphrase.
  const key = JSON.stringify([jumps, identity, knownHosts, hostKeys, context.options.sshConfig]);
  const bastion = bastions.get(key) ?? { opening: openBastion(jumps, context), refCount: 0 };
  bastions.set(key, bastion);
  bastion.refCount += 1;
  const evict = (): void => {
    if (bastions.get(key) === bastion) bastions.delete(key);
  };
  try {
    const client = await bastion.opening;
    void client.lost.then(evict);
    const release = async (): Promise<void> => {
      bastion.refCount -= 1;
      if (bastion.refCount > 0) return;
      evict();
      await client.close();
    };
    return { client, release };
  } catch (error) {
    evict();
    throw error;
  }
}

/** A route that depends on itself would deadlock. */
function assertNoCycle(jumps: readonly string[], { name, dependents = [] }: RouteContext): void {
  const jump = jumps.at(-1) ?? '';
  if (!dependents.includes(jump)) return;
  throw badInput(`${name}: the bastions form a cycle: ${[...dependents, jump].join(', ')}`, {
    fix: 'correct ProxyJump in ssh_config: a bastion that matches a Host pattern needs `ProxyJump none`',
  });
}

async function openBastion(jumps: readonly string[], context: RouteContext): Promise<SshClient> {
  const jump = jumps.at(-1) ?? '';
  const host = await resolveBastion(jumps, context.settings, context.options);
  const dependents = [...(context.dependents ?? []), jump];
  return connectToHost(host, { ...context, dependents }, { name: `bastion ${jump}` });
}

/** Adds the bastion settings that a ProxyCommand in ssh_config may define. */
export const withBastionSettings = ({ bastion }: SshHost, settings: SshSettings): SshSettings =>
  bastion === undefined ? settings : { ...settings, bastion };

/** Returns the bastion settings, which default to the host's key and host key policy. */
function bastionSettings({ bastion = {}, ...hostSettings }: SshSettings): NonNullable<SshSettings['bastion']> {
  const { identity, knownHosts, hostKeys } = { ...hostSettings, ...bastion };
  // The host's passphrase does not apply to a different key.
  const { passphrase } = bastion.identity === undefined ? hostSettings : bastion;
  return {
    ...(identity === undefined ? {} : { identity }),
    ...(passphrase === undefined ? {} : { passphrase }),
    ...(knownHosts === undefined ? {} : { knownHosts }),
    ...(hostKeys === undefined ? {} : { hostKeys }),
  };
}

/** Resolves the settings of the last bastion in `jumps`. */
export async function resolveBastion(
  jumps: readonly string[],
  hostSettings: SshSettings,
  { sshConfig }: ConnectOptions,
): Promise<SshHost> {
  const jump = jumps.at(-1) ?? '';
  const settings: SshSettings = { ...parseJump(jump), ...bastionSettings(hostSettings) };
  const resolved = await resolveSshHost(jump, settings, sshConfig);
  // As in ssh, only the first bastion may have its own ProxyJump; each later one is reached through its predecessor.
  return jumps.length > 1 ? { ...resolved, jumps: jumps.slice(0, -1) } : resolved;
}

/** Retries dropped connections, because sshd drops some at random when many clients log in at once. */
async function logInWithRetry(context: LoginContext): Promise<SshClient> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await logIn(context);
    } catch (error) {
      const cause = error instanceof Error ? error.cause : undefined;
      if (attempt === 4 || !isDroppedBeforeHandshake(cause)) throw error;
      await sleep(attempt * 200 + Math.random() * 300);
    }
  }
}

function forwardPort(bastion: SshClient, host: SshHost, { name }: RouteContext): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void =>
      reject(
        unreachable(`${name}: the bastion cannot reach ${host.host} port ${host.port}: ${error.message}`, {
          place: { host: name },
          touched: false,
          fix: 'check that the host is reachable from the bastion, and set AllowTcpForwarding yes on the bastion',
          cause: error,
        }),
      );
    try {
      bastion.client.forwardOut('127.0.0.1', 0, host.host, host.port, (error, stream) =>
        error === undefined ? resolve(stream) : fail(error),
      );
    } catch (error) {
      fail(error instanceof Error ? error : new Error(String(error)));
    }
    void bastion.lost.then(fail);
  });
}
