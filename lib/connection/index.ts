import type { BecomeSettings } from '../inventory/types.ts';
import { HostSession } from './host-session.ts';
import { dialLocal } from './local-transport.ts';
import type { Session } from './session.ts';
import { createSshDialer } from './ssh/transport.ts';
import { type ConnectOptions, resolveLimits, type Target } from './target.ts';

export type { RunOptions, Session } from './session.ts';
export { type ConnectionSetting, listConnectionSettings } from './ssh/effective-settings.ts';
export { findLockedKeys, type LockedKey } from './ssh/locked-keys.ts';
export type { ConnectOptions, Target } from './target.ts';

/**
 * Afterwards there is a root shell on the host and a session that speaks to it.
 * @throws KonvergeError Unreachable, BecomeFailed; BadInput when OpenSSH cannot read its configuration
 */
export function connect(target: Target, options: ConnectOptions = {}): Promise<Session> {
  const { name: host, become, patience } = target;
  return HostSession.open({
    host,
    become,
    dial: createSshDialer(target, options),
    limits: resolveLimits(options, patience),
  });
}

export interface LocalOptions extends Pick<ConnectOptions, 'lockFile' | 'maxOutput' | 'becomeTimeoutMs'> {
  /** default `localhost` */
  readonly name?: string;
  /** default: the user that runs konverge */
  readonly become?: BecomeSettings;
  /** see `Target.patience` */
  readonly patience?: number;
}

/** A session with the controller itself. @throws KonvergeError BecomeFailed */
export function connectLocal(options: LocalOptions = {}): Promise<Session> {
  const { name: host = 'localhost', become = { method: 'none' }, patience } = options;
  return HostSession.open({ host, become, dial: dialLocal, limits: resolveLimits(options, patience) });
}
