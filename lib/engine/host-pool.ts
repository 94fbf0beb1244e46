import pLimit, { type LimitFunction } from 'p-limit';
import { type ConnectOptions, connect, connectLocal } from '../connection/index.ts';
import type { Session } from '../connection/session.ts';
import { resolveWithin } from '../core/async.ts';
import { asKonvergeError, type KonvergeError, refused } from '../core/errors.ts';
import { yieldToEventLoop } from '../core/event-loop.ts';
import type { Host } from '../inventory/types.ts';
import type { Facts } from '../resources/facts/facts.ts';
import { factsProbe, parseFacts } from '../resources/facts/probe.ts';
import { waitForHostLock } from './host-lock.ts';

/** A host that we are connected to, with its lock held (unless `--check`) and its facts read. */
export interface ConnectedHost {
  readonly host: Host;
  readonly session: Session;
  readonly facts: Facts;
}

/** The hosts of a run; each is connected to once, when it is first needed. */
export interface HostPool {
  /** @throws KonvergeError Unreachable, ConnectionLost, BecomeFailed, Refused (locked by another run) */
  open(name: string): Promise<ConnectedHost>;
  /** connected so far */
  sessions(): readonly Session[];
  close(): Promise<void>;
}

/** A burst of handshakes overruns a bastion's MaxStartups, sshd_config(5), and buys nothing. */
export const maxConcurrentConnects = 20;
/** Milliseconds after which a host that has not answered no longer keeps others from being called. */
const callMs = 2000;
/** So many more for one that has, and is slow to let us in: what makes it slow may be shared by all, and more calls only add to it. */
const loginMs = 8000;

export interface HostPoolOptions {
  readonly check: boolean;
  readonly connection?: ConnectOptions;
  onConnected(host: string, ms: number): void;
  /** something that a killed run left on the host must end first */
  onWaiting?(host: string, text: string): void;
  /** the operator wants to stop */
  isStopRequested?(): boolean;
}

export function createHostPool(hosts: readonly Host[], options: HostPoolOptions): HostPool {
  const pending = new Map<string, Promise<ConnectedHost>>();
  const sessions: Session[] = [];
  const limit = pLimit(maxConcurrentConnects);
  const open = async (host: Host): Promise<ConnectedHost> => {
    const began = performance.now();
    const { name } = host;
    const session = await inTurn(limit, (answered) =>
      openHostSession(host, { ...options.connection, onHostKey: answered }),
    );
    sessions.push(session);
    if (!options.check) {
      const waiting = (text: string): void => options.onWaiting?.(name, text);
      await waitForHostLock(session, { waiting, stopped: () => options.isStopRequested?.() ?? false });
    }
    const facts = await readFacts(session);
    options.onConnected(host.name, performance.now() - began);
    return { host, session, facts };
  };
  return {
    open(name) {
      const known = pending.get(name);
      if (known !== undefined) return known;
      const host = hosts.find((each) => each.name === name);
      if (host === undefined) return Promise.reject(refused(`there is no host '${name}' in the inventory`));
      const opening = open(host).catch((error: unknown) => Promise.reject(placed(error, name)));
      pending.set(name, opening);
      return opening;
    },
    sessions: () => sessions,
    close: async () => {
      await Promise.allSettled(pending.values());
      await Promise.allSettled(sessions.map((session) => yieldToEventLoop().then(() => session.close())));
    },
  };
}

/** Does it when the limit lets it begin; what takes long goes on outside the limit. */
function inTurn<T>(limit: LimitFunction, work: (answered: () => void) => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    void limit(async () => {
      let more = 0;
      const done = work(() => {
        more = loginMs;
      }).then(resolve, reject);
      await resolveWithin(done, callMs);
      await resolveWithin(done, more);
    });
  });
}

/** @throws KonvergeError Unreachable, BecomeFailed */
export function openHostSession(host: Host, options?: ConnectOptions): Promise<Session> {
  return host.local ? connectLocal(host) : connect(host, options);
}

async function readFacts(session: Session): Promise<Facts> {
  const sentAt = Date.now();
  const [result] = await session.run([factsProbe.script], { repeatable: true });
  if (result === undefined || result.code !== 0) {
    throw refused('the facts of the host could not be read', { said: result?.stderr.toString('utf8') ?? '' });
  }
  return parseFacts(result.stdout, { sentAt, receivedAt: Date.now() });
}

const placed = (error: unknown, host: string): KonvergeError => asKonvergeError(error).at({ host });
