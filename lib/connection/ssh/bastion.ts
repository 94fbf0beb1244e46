import { setTimeout as sleep } from 'node:timers/promises';
import { abortable } from '../../core/async.ts';
import { badInput } from '../../core/errors.ts';
import type { SshSettings } from '../../inventory/types.ts';
import type { ConnectOptions } from '../target.ts';
import type { Transport } from '../transport.ts';
import { parseJump, resolveSshHost, type SshHost } from './host.ts';
import { isDroppedBeforeHandshake } from './login-error.ts';

export interface LoginContext {
  /** The name to use in messages. */
  readonly name: string;
  readonly host: SshHost;
  readonly timeoutMs: number;
  readonly options: ConnectOptions;
  readonly onHostKey?: ConnectOptions['onHostKey'] | undefined;
}

/** One way to make SSH connections of type `C`. */
export interface SshDriver<C extends Transport> {
  /** Connects, through `bastion` if there is one, and authenticates. Every failure is an Unreachable error with a fix. */
  readonly logIn: (context: LoginContext, bastion: C | undefined) => Promise<C>;
  /** All hosts behind a bastion share one connection, because a login per host would hit its MaxStartups. */
  readonly bastions: Map<string, { readonly opening: Promise<C>; readonly login: AbortController; refCount: number }>;
}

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
export async function connectToHost<C extends Transport>(
  driver: SshDriver<C>,
  host: SshHost,
  context: RouteContext,
  login: Partial<Pick<LoginContext, 'name' | 'onHostKey'>>,
): Promise<C> {
  const logInThrough = (via: C | undefined): Promise<C> =>
    retryIfDropped(() => driver.logIn({ ...context, ...login, host }, via));
  if (host.jumps.length === 0) return logInThrough(undefined);
  const settings = withBastionSettings(host, context.settings);
  const bastion = await acquireBastion(driver, host.jumps, { ...context, settings });
  try {
    const client = await logInThrough(bastion.client);
    void client.lost.then(bastion.release);
    return client;
  } catch (error) {
    await bastion.release();
    throw error;
  }
}

async function acquireBastion<C extends Transport>(
  driver: SshDriver<C>,
  jumps: readonly string[],
  context: RouteContext,
): Promise<{ readonly client: C; readonly release: () => Promise<void> }> {
  const { bastions } = driver;
  assertNoCycle(jumps, context);
  const { identity, knownHosts, hostKeys } = bastionSettings(context.settings);
  const renewed = context.options.newBastions?.get(jumps.at(-1) ?? '');
  // The cache key needs no secret, because the same identity implies the same passphrase.
  const key = JSON.stringify([jumps, identity, knownHosts, hostKeys, context.options.sshConfig, renewed?.version]);
  const bastion = bastions.getOrInsertComputed(key, () => {
    // Other runs of this process may wait for the same login, so only the last host to leave cancels it.
    const login = new AbortController();
    const options = { ...context.options, signal: login.signal };
    return { opening: openBastion(driver, jumps, { ...context, options }), login, refCount: 0 };
  });
  bastion.refCount += 1;
  const evict = (): void => {
    if (bastions.get(key) === bastion) bastions.delete(key);
  };
  try {
    const client = await abortable(bastion.opening, context.options.signal);
    void client.lost.then(evict);
    const release = async (): Promise<void> => {
      bastion.refCount -= 1;
      if (bastion.refCount > 0) return;
      evict();
      await client.close();
    };
    if (renewed === undefined) return { client, release };
    renewed.keep(release);
    return { client, release: () => Promise.resolve() };
  } catch (error) {
    bastion.refCount -= 1;
    if (bastion.refCount > 0) throw error;
    evict();
    bastion.login.abort(error);
    void bastion.opening.then((client) => client.close()).catch(() => undefined);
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

async function openBastion<C extends Transport>(
  driver: SshDriver<C>,
  jumps: readonly string[],
  context: RouteContext,
): Promise<C> {
  const jump = jumps.at(-1) ?? '';
  const host = await resolveBastion(jumps, context.settings, context.options);
  const dependents = [...(context.dependents ?? []), jump];
  return connectToHost(driver, host, { ...context, dependents }, { name: `bastion ${jump}` });
}

/** Adds the bastion settings that a ProxyCommand in ssh_config may define. */
const withBastionSettings = ({ bastion }: SshHost, settings: SshSettings): SshSettings =>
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

/** Returns the host and its bastions. */
export async function resolveHops(host: SshHost, options: ConnectOptions): Promise<readonly SshHost[]> {
  const hops = [host];
  let { settings } = host.destination;
  // A bastion cycle is reported when connecting; here the loop only needs to terminate.
  for (let hop = host; hop.jumps.length > 0 && hops.length < 16; hops.push(hop)) {
    settings = withBastionSettings(hop, settings);
    hop = await resolveBastion(hop.jumps, settings, options);
  }
  return hops;
}

/** Resolves the settings of the last bastion in `jumps`. */
async function resolveBastion(
  jumps: readonly string[],
  hostSettings: SshSettings,
  { sshConfig, newBastions }: ConnectOptions,
): Promise<SshHost> {
  const jump = jumps.at(-1) ?? '';
  const settings: SshSettings = {
    ...parseJump(jump),
    ...bastionSettings(hostSettings),
    ...newBastions?.get(jump)?.settings,
  };
  const resolved = await resolveSshHost(jump, settings, sshConfig);
  // As in ssh, only the first bastion may have its own ProxyJump; each later one is reached through its predecessor.
  return jumps.length > 1 ? { ...resolved, jumps: jumps.slice(0, -1), proxyCommand: undefined } : resolved;
}

/** Retries dropped connections, because sshd drops some at random when many clients log in at once. */
async function retryIfDropped<C>(logIn: () => Promise<C>): Promise<C> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await logIn();
    } catch (error) {
      const cause = error instanceof Error ? error.cause : undefined;
      if (attempt === 4 || !isDroppedBeforeHandshake(cause)) throw error;
      await sleep(attempt * 200 + Math.random() * 300);
    }
  }
}
