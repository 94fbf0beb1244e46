// Opens a connection of its own for `loginCheck`, because an existing one survives most changes that end the login.

import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ConnectOptions,
  isLoginRejected,
  type MovedLogin,
  newLoginSettings,
  type Session,
  type Target,
} from '../../connection/index.ts';
import { asKonvergeError, commandFailed, type KonvergeError } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { currentRun } from '../../core/run.ts';
import type { Host } from '../../inventory/types.ts';
import { stripHostPrefix } from '../../report/failure.ts';
import type { LoginCheckOptions } from '../../resources/rollback/login-check.ts';
import { LoginRoutes } from './login-routes.ts';

export interface NewLogin extends LoginCheckOptions {
  readonly seconds: number;
}

export interface LogIn {
  /**
   * Returns a new session, which holds no lock. Until `isRolledBack` is true, later checks keep its port, and its user if the
   * host rejects the previous one.
   * @throws CommandFailed, Interrupted
   */
  (login: NewLogin, isRolledBack?: () => boolean): Promise<Session>;
  /** Call it before the change. It finds out which hosts behind this one are alive. */
  prepare?(): Promise<void>;
}

type Connect = (host: Host, options: ConnectOptions) => Promise<Session>;

/** The attempts of one check. */
interface Check {
  readonly host: string;
  readonly limitSeconds: number;
  readonly timeout: AbortSignal;
  /** The timeout, or Ctrl-C. */
  readonly signal: AbortSignal;
}

const keepaliveSeconds = 10;

export function createLogIn(
  host: Host,
  connect: Connect,
  shared: ConnectOptions = {},
  routes = new LoginRoutes(shared),
): LogIn {
  /** The hosts behind this one that answered before the change. */
  const alive = new Set<string>();

  async function prepare(): Promise<void> {
    alive.clear();
    for (const { name } of await routes.listHostsBehind(host.name)) if (await routes.answers(name)) alive.add(name);
  }

  const logIn: LogIn = async ({ port, user, seconds }, isRolledBack = () => false) => {
    const limitSeconds = seconds * (host.timeoutMultiplier ?? 1);
    const timeout = AbortSignal.timeout(limitSeconds * 1000);
    const signal = AbortSignal.any([timeout, currentRun().stop.signal]);
    const check = { host: host.name, limitSeconds, timeout, signal };

    // Only the check's own limit applies, so that a slow login passes. sshd answers no keepalive while it waits for PAM.
    const stepTimeoutMs = (seconds + 1) * 1000;
    const keepalive = { intervalMs: keepaliveSeconds * 1000, count: Math.ceil(seconds / keepaliveSeconds) + 1 };
    const options = { ...shared, signal, keepalive, becomeTimeoutMs: stepTimeoutMs };

    const logInTo = async (target: Host & Target, moved: MovedLogin, isRouteNew = true): Promise<Session> => {
      const ssh = await newLoginSettings(target, { ...routes.findMovedLogin(target.name), ...moved }, shared);
      const newBastions = isRouteNew ? await routes.listNewBastions(target.name) : undefined;
      return connect({ ...target, ssh }, { ...options, newBastions });
    };

    const attempt = { moved: omitUndefined({ port, user }), isRolledBack, hasPassed: false };
    routes.recordCheck(host.name, attempt);
    const logInAs = (moved: MovedLogin): Promise<Session> =>
      logInTo({ ...host, connectTimeoutMs: stepTimeoutMs }, moved);
    const session = await retry(check, () => logInAs(attempt.moved));

    // The check may only test a second account. Later ones must then still protect the login of the run.
    const isOtherUser = user !== undefined && user !== (routes.findMovedLogin(host.name).user ?? host.ssh.user);
    const withoutUser = omitUndefined({ port });
    if (isOtherUser && !(await isRejectedLogin(logInAs(withoutUser)))) attempt.moved = withoutUser;
    attempt.hasPassed = true;

    try {
      for (const other of await routes.listHostsBehind(host.name)) {
        await checkHostBehind(check, {
          name: other.name,
          logIn: async (isRouteNew) => (await logInTo(other, {}, isRouteNew)).close(),
          isAlive: async () => alive.has(other.name) || routes.answers(other.name),
        });
      }
      return session;
    } catch (error) {
      attempt.hasPassed = false;
      await session.close();
      throw error;
    }
  };
  return Object.assign(logIn, { prepare });
}

/** A timeout or a rate limit says nothing about the user. */
async function isRejectedLogin(login: Promise<Session>): Promise<boolean> {
  try {
    await (await login).close();
    return false;
  } catch (error) {
    return isLoginRejected(asKonvergeError(error));
  }
}

interface HostBehind {
  readonly name: string;
  readonly logIn: (isRouteNew: boolean) => Promise<void>;
  /** Whether its open connection worked before the change, or does now. */
  readonly isAlive: () => Promise<boolean>;
}

/**
 * A bastion must still lead to the hosts behind it. One that is down, or rejects the login by itself, is not its fault. The
 * earlier connection to the bastion cannot show that a host is down, because the bastion's firewall applies to it too.
 */
async function checkHostBehind(check: Check, { name, logIn, isAlive }: HostBehind): Promise<void> {
  const tryOnce = (isRouteNew: boolean): Promise<KonvergeError | undefined> =>
    logIn(isRouteNew).then(() => undefined, asKonvergeError);

  const error = await tryOnce(true);
  if (error === undefined) return;

  const hasPassedBastions = error.details.place?.host === name;
  const control = hasPassedBastions ? await tryOnce(false) : undefined;
  if (control !== undefined && !check.signal.aborted && (isLoginRejected(control) || !(await isAlive()))) return;
  await retry(check, () => logIn(true));
}

async function retry<T>({ host, limitSeconds, timeout, signal }: Check, logIn: () => Promise<T>): Promise<T> {
  const { signal: stop } = currentRun().stop;
  const pauses = listPauses(limitSeconds);

  for (let attempt = 0; ; attempt++) {
    try {
      return await logIn();
    } catch (thrown) {
      stop.throwIfAborted();
      if (timeout.aborted) throw loginError(`no answer within ${limitSeconds} s`);

      const error = asKonvergeError(thrown);
      const pause = isLoginRejected(error) ? undefined : pauses[attempt];
      if (pause !== undefined) await sleep(pause * 1000, undefined, { signal }).catch(() => undefined);
      stop.throwIfAborted();
      if (pause === undefined || signal.aborted) throw loginError(stripHostPrefix(error.message, host), error);
    }
  }
}

/** sshd may need a moment after its reload. */
const shortPauses = [1, 2, 4, 8];
/** `ufw limit` refuses the sixth connection within 30 s, and counts those that it refuses and those of earlier runs. */
const quietSeconds = 31;
const lastLoginSeconds = 4;

/** Returns the seconds between the attempts. The last one follows a quiet period, if the limit has room for that. */
export function listPauses(limitSeconds: number): readonly number[] {
  let spareSeconds = limitSeconds - quietSeconds - lastLoginSeconds;
  if (spareSeconds < 0) return shortPauses;
  return [...shortPauses.filter((pause) => (spareSeconds -= pause) >= 0), quietSeconds];
}

function loginError(reason: string, cause?: KonvergeError): KonvergeError {
  const isRejected = cause !== undefined && isLoginRejected(cause);
  const reasonsToWait = isRejected ? 'a slow login' : 'a slow login or a rate limit such as `ufw limit`';
  return commandFailed(`a new login failed after the change: ${reason}`, {
    ...omitUndefined({ said: cause?.details.said, cause }),
    fix: `correct the change; if it moves the login on purpose, name the new one in loginCheck({ port, user }), and for ${reasonsToWait} raise \`seconds\``,
  });
}
