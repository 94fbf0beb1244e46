import { badInput } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import type { AnyResource, Resource } from '../contract.ts';
import { type ConditionState, conditionDidNotLast, conditionProbe } from '../unless.ts';

export interface LoginCheckOptions {
  /** The SSH port after the change. Default: that of an earlier check, or of the host. */
  readonly port?: number;
  /** The SSH user after the change. Default: that of the host, or of an earlier check after which that one stopped working. */
  readonly user?: string;
  /** How long the login, and each change before it, may take. Default: 60. */
  readonly seconds?: number;
}

const loginKey = Symbol('login');

interface LoginCheck {
  readonly [loginKey]?: LoginCheckOptions;
}

/**
 * Within `withRollback`, keeps the changes only if a new SSH connection can log in and become root. The host restores
 * its previous state by itself unless that login confirms them in time. A run without changes opens no connection.
 * @throws BadInput for an invalid option
 * @example
 * ```ts
 * const sudoers = file('/etc/sudoers.d/ops', { content: 'ops ALL=(ALL) NOPASSWD: ALL\n', mode: 0o440 });
 * await ensure(withRollback(sudoers, loginCheck()));
 * ```
 */
export function loginCheck(options: LoginCheckOptions = {}): Resource<ConditionState> {
  checkOptions(options);
  // The engine logs in. The condition lets a test describe a host on which that fails.
  const check: Resource<ConditionState> & LoginCheck = {
    kind: 'gate',
    id: 'a new login works',
    effect: 'wait',
    traits: { notConverged: conditionDidNotLast },
    probe: conditionProbe(sh`:`),
    diff: ({ satisfied }) => (satisfied ? [] : [{ path: 'log in' }]),
    apply: () => Promise.resolve(),
    [loginKey]: options,
  };
  return check;
}

/** Returns undefined unless the resource is a `loginCheck`. */
export const loginOf = (resource: AnyResource & LoginCheck): LoginCheckOptions | undefined => resource[loginKey];

function checkOptions({ port = 22, user, seconds = 1 }: LoginCheckOptions): void {
  if (!Number.isInteger(port) || port < 1 || port > 65_535)
    throw badInput(`loginCheck: ${port} is not a port`, { fix: 'use a number from 1 to 65535' });
  if (user !== undefined && !/^[^\s-]\S*$/.test(user))
    throw badInput(`loginCheck: '${user}' is not a user name`, { fix: 'name the SSH user, or leave `user` out' });
  if (!Number.isInteger(seconds) || seconds < 1)
    throw badInput(`loginCheck: seconds is ${seconds}`, { fix: 'use a whole number of at least 1' });
}
