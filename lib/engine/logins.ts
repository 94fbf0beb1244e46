// Further sessions of a host, for a program whose tasks choose their own login.

import type { Session } from '../connection/session.ts';
import type { Secret } from '../core/secret.ts';
import type { Host } from '../inventory/types.ts';

export interface Login {
  /** Default: the host's SSH user. */
  readonly user?: string | undefined;
  /** Whether the shell uses the host's become method, or stays that of the SSH login. */
  readonly become: boolean;
  /** Default: that of the host. */
  readonly becomePassword?: Secret<string> | undefined;
}

export interface Logins {
  /** Returns the same session for the same login. It holds no lock. @throws Unreachable, BecomeFailed */
  open(host: Host, login: Login): Promise<Session>;
  /** Closes the sessions of a host, so that the next `open` logs in again. */
  close(host: string): Promise<void>;
}

export function createLogins(connect: (host: Host) => Promise<Session>): Logins {
  const byHost = new Map<string, Map<string, Promise<Session>>>();
  return {
    open(host, { user, become, becomePassword }) {
      const sessions = byHost.getOrInsertComputed(host.name, () => new Map<string, Promise<Session>>());
      return sessions.getOrInsertComputed(JSON.stringify([user, become]), () =>
        connect({
          ...host,
          ssh: user === undefined ? host.ssh : { ...host.ssh, user },
          become: become ? { ...host.become, ...(becomePassword && { password: becomePassword }) } : { method: 'none' },
        }),
      );
    },
    async close(host) {
      const sessions = [...(byHost.get(host)?.values() ?? [])];
      byHost.delete(host);
      await Promise.allSettled(sessions.map(async (session) => (await session).close()));
    },
  };
}
