// What a run has done to the ways to its hosts: the logins that it has moved, and the bastions that it has changed.

import { randomUUID } from 'node:crypto';
import {
  type ConnectOptions,
  type Hop,
  listServerIds,
  type MovedLogin,
  type NewBastion,
  newBastionSettings,
  type Route,
  resolveRoute,
  type Session,
} from '../../connection/index.ts';
import { abortable } from '../../core/async.ts';
import { memoizeWeakly } from '../../core/memoize.ts';
import type { Host } from '../../inventory/types.ts';
import { sh } from '../../script/sh.ts';

/** One `loginCheck` of a host. */
export interface LoginAttempt {
  moved: MovedLogin;
  readonly isRolledBack: () => boolean;
  hasPassed: boolean;
}

interface ConnectedHost {
  readonly host: Host;
  readonly session: Session | undefined;
  readonly checks: LoginAttempt[];
  /** Whether it has changed since the last renewal. */
  isOutdated: boolean;
  /** The times at which a change has led to a new connection to it as a bastion. */
  readonly renewals: number[];
}

/** A bastion may change all the while that the hosts behind it are checked. This stays below the limit of `ufw limit`. */
const renewalLimit = { count: 3, ms: 30_000 };

const answerMs = 5000;

export class LoginRoutes {
  readonly #id = randomUUID();
  readonly #hosts = new Map<string, ConnectedHost>();
  readonly #releases: (() => Promise<void>)[] = [];
  readonly #routeOf: (host: Host) => Promise<Route>;
  readonly #serverIdsOf = memoizeWeakly(listServerIds);

  constructor(options: ConnectOptions = {}) {
    this.#routeOf = memoizeWeakly((host: Host) => resolveRoute(host, options));
  }

  /** Call it once the run has logged in. */
  add(host: Host, session?: Session): void {
    if (!host.local && host.container === undefined)
      this.#hosts.getOrInsertComputed(host.name, () => ({
        host,
        session,
        checks: [],
        isOutdated: false,
        renewals: [],
      }));
  }

  recordChange(name: string): void {
    const connected = this.#hosts.get(name);
    if (connected !== undefined) connected.isOutdated = true;
  }

  recordCheck(name: string, check: LoginAttempt): void {
    this.#hosts.get(name)?.checks.push(check);
  }

  /** Returns the port and user that the checks so far have confirmed. */
  findMovedLogin(name: string): MovedLogin {
    const kept = this.#hosts.get(name)?.checks.filter((check) => check.hasPassed && !check.isRolledBack()) ?? [];
    return kept.reduce((all, { moved }) => ({ ...all, ...moved }), {});
  }

  /**
   * Returns the bastions to which a new login needs a new connection: those that the run has changed, and those behind
   * them. The checks of all hosts share each connection until its bastion changes again.
   */
  async listNewBastions(name: string): Promise<ReadonlyMap<string, NewBastion>> {
    const newBastions = new Map<string, NewBastion>();
    const host = this.#hosts.get(name)?.host;
    if (host === undefined) return newBastions;

    const versions: string[] = [];
    const keep = (release: () => Promise<void>): void => void this.#releases.push(release);
    for (const bastion of (await this.#routeOf(host)).bastions) {
      const changed = await this.#findChanged(bastion);
      versions.push(...changed.map(takeVersion));
      if (versions.length === 0) continue;

      // A bastion without a check of its own may admit only the user's ControlMaster.
      const checked = changed.find(({ checks }) => checks.length > 0)?.host;
      const settings =
        checked &&
        (await newBastionSettings(bastion, (await this.#routeOf(checked)).host, this.findMovedLogin(checked.name)));
      newBastions.set(bastion.name, { version: [this.#id, ...versions].join(), settings, keep });
    }
    return newBastions;
  }

  /** Returns one connected host for each route that leads through this host. */
  async listHostsBehind(name: string): Promise<readonly Host[]> {
    const host = this.#hosts.get(name)?.host;
    if (host === undefined) return [];

    const byRoute = new Map<string, Host>();
    for (const { host: other } of this.#hosts.values()) {
      if (other === host) continue;
      const { bastions } = await this.#routeOf(other);
      const key = JSON.stringify(bastions.map((bastion) => bastion.name));
      for (const bastion of bastions) if (!byRoute.has(key) && (await this.#is(host, bastion))) byRoute.set(key, other);
    }
    return [...byRoute.values()];
  }

  /** Whether the run's open connection to the host works. */
  async answers(name: string): Promise<boolean> {
    const running = this.#hosts.get(name)?.session?.run([sh`:`]);
    if (running === undefined) return false;
    return abortable(running, AbortSignal.timeout(answerMs)).then(
      () => true,
      () => false,
    );
  }

  /** Closes the connections to bastions. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#releases.splice(0).map((release) => release()));
  }

  /** The inventory may have one server under several names. */
  async #findChanged(bastion: Hop): Promise<readonly ConnectedHost[]> {
    const found: ConnectedHost[] = [];
    for (const connected of this.#hosts.values()) {
      const hasChanged = connected.isOutdated || connected.renewals.length + connected.checks.length > 0;
      if (hasChanged && (await this.#is(connected.host, bastion))) found.push(connected);
    }
    return found;
  }

  async #is(host: Host, bastion: Hop): Promise<boolean> {
    const hostIds = await this.#serverIdsOf((await this.#routeOf(host)).host);
    return (await this.#serverIdsOf(bastion)).some((id) => hostIds.includes(id));
  }
}

/** Returns a text that differs after each check and rollback of the host, and after other changes within the limit. */
function takeVersion(connected: ConnectedHost): string {
  const { host, checks, renewals } = connected;
  const now = performance.now();
  if (connected.isOutdated && renewals.filter((time) => now - time < renewalLimit.ms).length < renewalLimit.count) {
    connected.isOutdated = false;
    renewals.push(now);
  }

  const results = checks.map((check) => [check.hasPassed, check.isRolledBack()]);
  return JSON.stringify([host.name, renewals.length, results]);
}
