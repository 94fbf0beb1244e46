import type { LimitFunction } from 'p-limit';
import pLimit from 'p-limit';
import { type ConnectOptions, connect, connectLocal } from '../connection/index.ts';
import type { Session } from '../connection/session.ts';
import { resolveWithin, yieldToEventLoop } from '../core/async.ts';
import { asKonvergeError, isHostError, refused } from '../core/errors.ts';
import { revealAll } from '../core/objects.ts';
import { currentRun } from '../core/run.ts';
import { reveal, type Secret } from '../core/secret.ts';
import { assertConnectable, findInventoryOf } from '../inventory/host-inventory.ts';
import type { Host, HostView } from '../inventory/types.ts';
import type { HostFacts } from '../play/role.ts';
import type { Facts } from '../resources/facts/facts.ts';
import { listFqdnScripts, recordFqdn } from '../resources/facts/fqdn.ts';
import { factsProbe, parseFacts } from '../resources/facts/probe.ts';
import { assertSupportedSystem } from '../resources/facts/unavailable.ts';
import { allPendingProbe, type PendingRollback } from '../resources/rollback/pending.ts';
import type { Script } from '../script/sh.ts';
import { createLockHolder, type LockHolder, waitForHostLock } from './host-lock.ts';
import { createLogins, type Login } from './logins.ts';
import { LoginRoutes } from './rollback/login-routes.ts';
import { createLogIn, type LogIn } from './rollback/new-login.ts';
import { parseUnprivilegedUser, type UnprivilegedUser, unprivilegedUserScript } from './without-root.ts';

/** A host with an open session and its facts. Its lock is held, except with `--check`. */
export interface ConnectedHost {
  readonly host: Host;
  readonly session: Session;
  readonly facts: Facts;
  /** Set if scripts run without root. */
  readonly unprivileged?: UnprivilegedUser | undefined;
  /** Gathers the facts again. Roles that start later receive the new ones. */
  refreshFacts?(): Promise<void>;
  readonly logIn?: LogIn;
  /** What earlier runs had left unconfirmed when this one connected. `--check` does not read it. */
  readonly pendingRollbacks?: readonly PendingRollback[] | undefined;
}

/** The connections of a run. Each host is connected once, on first use. */
export interface HostPool {
  /** @throws KonvergeError Unreachable, ConnectionLost, BecomeFailed, Refused (locked by another run) */
  open(name: string): Promise<ConnectedHost>;
  /** Returns the sessions opened so far. */
  sessions(): readonly Session[];
  /** After a change of a bastion, `logIn` of the hosts behind it no longer uses the existing connection to it. */
  recordChange?(name: string): void;
  close(): Promise<void>;
}

/** A pool of real hosts, with what another program needs to use its connections. */
export interface SharedHostPool extends HostPool {
  /** Returns a further session of the host. @throws as `open` does */
  openLogin(name: string, login: Login): Promise<Session>;
  /** Lets `open` use this password, unless the host is connected or has tried it. Repeating it could lock the account. */
  offerBecomePassword(name: string, password: Secret<string>): Promise<void>;
  /** Closes the further sessions of the host, and lets `open` try again if it has failed. */
  reset(name: string): Promise<void>;
  /** Returns the host if it is connected, and does not connect to it. */
  find(name: string): Promise<ConnectedHost | undefined>;
  /** Lets `close` first stop a program that uses the connections. */
  onClose(stop: () => Promise<void>): void;
}

/** A larger burst of handshakes is no faster, and can exceed a bastion's MaxStartups (sshd_config(5)). */
export const maxConcurrentConnects = 20;
/** How long a host that has not responded occupies a connection slot. */
const responseSlotMs = 2000;
/** Extra time for a host that responds but logs in slowly. More connections would add to a shared cause. */
const loginSlotMs = 8000;

interface ExtraProbe {
  readonly script: Script;
  onOutput(host: string, output: Buffer): void;
}

export interface HostPoolOptions {
  readonly check: boolean;
  readonly connection?: ConnectOptions;
  /** Selects the hosts that are refused as a whole if their system is unsupported. */
  readonly needsSupportedSystem?: ((host: HostView) => boolean) | undefined;
  /** Runs once on each host, in the round trip of its facts. */
  readonly firstProbe?: ExtraProbe | undefined;
  onConnected?(host: string, ms: number): void;
  /** Called when a command left behind by a killed run must finish first. */
  onWaiting?(host: string, text: string): void;
  isStopRequested?(): boolean;
}

export function createHostPool(hosts: readonly Host[], options: HostPoolOptions): SharedHostPool {
  const hostsByName = new Map(hosts.map((host) => [host.name, host]));
  const pending = new Map<string, Promise<ConnectedHost>>();
  const sessions: Session[] = [];
  const holder = createLockHolder();
  const stops: (() => Promise<void>)[] = [];
  const stopSignal = currentRun().stop.signal;
  const limit = pLimit(maxConcurrentConnects);

  const openSession = async (host: Host, signal?: AbortSignal): Promise<Session> => {
    const session = await withSlot(limit, (answered) =>
      openHostSession(host, { ...options.connection, onHostKey: answered, signal }),
    );
    sessions.push(session);
    return session;
  };
  const logins = createLogins(openSession);
  const routes = new LoginRoutes(options.connection);

  const open = async (host: Host): Promise<ConnectedHost> => {
    const startedAt = performance.now();
    const session = await openSession(host, stopSignal);
    if (!options.check) await lockHost(session, host, holder.name, options);
    routes.add(host, session);
    const connected = await withFacts(host, session, options, routes, () => factsByPool.delete(pool));
    if (options.needsSupportedSystem?.(host) === true) assertSupportedSystem(connected.facts);
    options.onConnected?.(host.name, performance.now() - startedAt);
    return connected;
  };

  const pool: SharedHostPool = {
    open: (name) => pending.getOrInsertComputed(name, () => withHost(hostsByName, name, open)),
    openLogin: (name, login) => withHost(hostsByName, name, (host) => logins.open(host, login)),
    async offerBecomePassword(name, password) {
      const isConnected = (await pool.find(name)) !== undefined;
      const host = hostsByName.get(name);
      if (isConnected || host === undefined || revealAll(host.become.password) === reveal(password)) return;
      hostsByName.set(name, { ...host, become: { ...host.become, password } });
      pending.delete(name);
    },
    async reset(name) {
      await logins.close(name);
      if ((await pool.find(name)) === undefined) pending.delete(name);
    },
    find: async (name) => pending.get(name)?.catch(() => undefined),
    sessions: () => sessions,
    recordChange: (name) => routes.recordChange(name),
    onClose: (stop) => void stops.push(stop),
    async close() {
      const closing = [...stops.map((stop) => stop()), ...hosts.map(({ name }) => logins.close(name))];
      await closeAfter([...closing, ...pending.values()], sessions, holder);
      await routes.close();
    },
  };
  return pool;
}

const lockHost = (session: Session, host: Host, holder: string, options: HostPoolOptions): Promise<void> =>
  waitForHostLock(session, {
    holder,
    onWaiting: (text) => options.onWaiting?.(host.name, text),
    isStopRequested: () => options.isStopRequested?.() ?? false,
    mayShare: findInventoryOf(host)?.source?.repository !== undefined,
  });

async function withFacts(
  host: Host,
  session: Session,
  { check, firstProbe, connection }: HostPoolOptions,
  routes: LoginRoutes,
  onRefreshed: () => void,
): Promise<ConnectedHost> {
  let pendingRollbacks: ConnectedHost['pendingRollbacks'];
  const pending = allPendingProbe();
  const pendingProbe: ExtraProbe = {
    script: pending.script,
    onOutput: (_, output) => void (pendingRollbacks = pending.parse(output)),
  };

  const first = await readFacts(session, host, [...(check ? [] : [pendingProbe]), ...(firstProbe ? [firstProbe] : [])]);
  let { facts } = first;
  return {
    host,
    session,
    unprivileged: first.unprivileged,
    pendingRollbacks,
    logIn: createLogIn(host, openHostSession, connection, routes),
    get facts() {
      return facts;
    },
    async refreshFacts() {
      ({ facts } = await readFacts(session, host));
      onRefreshed();
    },
  };
}

function withHost<T>(hosts: ReadonlyMap<string, Host>, name: string, work: (host: Host) => Promise<T>): Promise<T> {
  const host = hosts.get(name);
  if (host === undefined) return Promise.reject(refused(`host '${name}' is not in the inventory`));
  return work(host).catch((error: unknown) => Promise.reject(asKonvergeError(error).at({ host: name })));
}

/** `work` may still add to `sessions`. */
async function closeAfter(
  work: readonly Promise<unknown>[],
  sessions: readonly Session[],
  holder: LockHolder,
): Promise<void> {
  await Promise.allSettled(work);
  await Promise.allSettled(sessions.map((session) => yieldToEventLoop().then(() => session.close())));
  holder.end();
}

/** Starts `work` in a slot of `limit`. Slow work releases the slot early and continues outside the limit. */
function withSlot<T>(limit: LimitFunction, work: (answered: () => void) => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    void limit(async () => {
      let extraMs = 0;
      const done = work(() => {
        extraMs = loginSlotMs;
      }).then(resolve, reject);
      await resolveWithin(done, responseSlotMs);
      await resolveWithin(done, extraMs);
    });
  });
}

/** @throws KonvergeError Unreachable, BecomeFailed, Refused (unsupported connection vars) */
export async function openHostSession(host: Host, options?: ConnectOptions): Promise<Session> {
  assertConnectable(host);
  return host.local ? connectLocal(host) : connect(host, options);
}

async function readFacts(
  session: Session,
  { name, become }: Host,
  extras: readonly ExtraProbe[] = [],
): Promise<Pick<ConnectedHost, 'facts' | 'unprivileged'>> {
  const sentAt = Date.now();
  const userScripts = become.method === 'none' ? [unprivilegedUserScript] : [];
  const scripts = [factsProbe.script, ...userScripts, ...listFqdnScripts()];
  const results = await session.run([...scripts, ...extras.map(({ script }) => script)], { repeatable: true });
  const [result, ...others] = results.slice(0, scripts.length);
  if (result === undefined || result.code !== 0) {
    throw refused('cannot gather facts from the host', { said: result?.stderr.toString('utf8') ?? '' });
  }
  extras.forEach((extra, i) => extra.onOutput(name, results[scripts.length + i]?.stdout ?? Buffer.alloc(0)));
  const facts = parseFacts(result.stdout, { sentAt, receivedAt: Date.now() });
  recordFqdn(facts, others[userScripts.length]);
  return { facts, unprivileged: parseUnprivilegedUser(userScripts.length === 0 ? undefined : others[0]) };
}

const factsByPool = new WeakMap<HostPool, WeakMap<readonly HostView[], Promise<readonly HostFacts[]>>>();

/** Implements `Context.factsOfAll`. Each list is built once per run, because one per host would be quadratic. */
export async function gatherAllFacts(pool: HostPool, inventory: readonly HostView[]): Promise<readonly HostFacts[]> {
  const lists = factsByPool.get(pool) ?? new WeakMap<readonly HostView[], Promise<readonly HostFacts[]>>();
  const facts = lists.get(inventory) ?? Promise.all(inventory.map((host) => gatherFacts(pool, host)));
  factsByPool.set(pool, lists.set(inventory, facts));
  // Otherwise all callers would resume in the same event loop iteration.
  await facts.then(yieldToEventLoop);
  return facts;
}

async function gatherFacts(pool: HostPool, { name, address }: HostView): Promise<HostFacts> {
  try {
    return { name, address, facts: (await pool.open(name)).facts };
  } catch (error) {
    if (isHostError(error)) return { name, address, facts: undefined };
    throw error;
  }
}
