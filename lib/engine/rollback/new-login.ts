// Opens a connection of its own for `loginCheck`, because an existing one survives most changes that end the login.

import { setTimeout as sleep } from 'node:timers/promises';
import { type ConnectOptions, isLoginRejected, newLoginSettings, type Session } from '../../connection/index.ts';
import { asKonvergeError, commandFailed, type KonvergeError } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { currentRun } from '../../core/run.ts';
import type { Host } from '../../inventory/types.ts';
import { stripHostPrefix } from '../../report/failure.ts';
import type { LoginCheckOptions } from '../../resources/rollback/login-check.ts';

export interface NewLogin extends LoginCheckOptions {
  readonly seconds: number;
}

/** Returns a new session, which holds no lock. @throws CommandFailed, Interrupted */
export type LogIn = (login: NewLogin) => Promise<Session>;

type Connect = (host: Host, options: ConnectOptions) => Promise<Session>;

/** sshd may need a moment after its reload. Five attempts stay below the six at which `ufw limit` blocks a client. */
const pauseSeconds = [1, 2, 4, 8];

const keepaliveSeconds = 10;

export const createLogIn =
  (host: Host, connect: Connect, shared: ConnectOptions = {}): LogIn =>
  async ({ port, user, seconds }) => {
    const limitSeconds = seconds * (host.timeoutMultiplier ?? 1);
    const timeout = AbortSignal.timeout(limitSeconds * 1000);
    const { signal: stop } = currentRun().stop;
    const signal = AbortSignal.any([timeout, stop]);

    // Only the check's own limit applies, so that a slow login passes. sshd answers no keepalive while it waits for PAM.
    const stepTimeoutMs = (seconds + 1) * 1000;
    const keepalive = { intervalMs: keepaliveSeconds * 1000, count: Math.ceil(seconds / keepaliveSeconds) + 1 };
    const options = { ...shared, signal, keepalive, becomeTimeoutMs: stepTimeoutMs };
    const ssh = await newLoginSettings(host, omitUndefined({ port, user }), shared);
    const target = { ...host, ssh, connectTimeoutMs: stepTimeoutMs };

    for (let attempt = 0; ; attempt++) {
      try {
        return await connect(target, options);
      } catch (thrown) {
        stop.throwIfAborted();
        if (timeout.aborted) throw loginError(`no answer within ${limitSeconds} s`);

        const error = asKonvergeError(thrown);
        const pause = isLoginRejected(error) ? undefined : pauseSeconds[attempt];
        if (pause !== undefined) await sleep(pause * 1000, undefined, { signal }).catch(() => undefined);
        stop.throwIfAborted();
        if (pause === undefined || signal.aborted) throw loginError(stripHostPrefix(error.message, host.name), error);
      }
    }
  };

const loginError = (reason: string, cause?: KonvergeError): KonvergeError =>
  commandFailed(`a new login failed after the change: ${reason}`, {
    ...omitUndefined({ said: cause?.details.said, cause }),
    fix: 'correct the change; if it moves the login on purpose, name the new one in loginCheck({ port, user }), and for a slow login raise `seconds`',
  });
