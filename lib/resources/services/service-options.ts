import { badInput } from '../../core/errors.ts';
import { assertScript, type Script } from '../../script/sh.ts';
import { checkAccountName } from '../accounts/names.ts';
import type { Ensurable, Resource } from '../contract.ts';
import type { ConditionState } from '../unless.ts';

export interface ServiceOptions {
  /** Starts the unit at boot. A unit in /etc without [Install] is a fault, unless another unit starts it. */
  readonly enabled?: boolean;
  /** The default, `any`, neither starts nor stops the unit, but still restarts a running one if needed. */
  readonly running?: boolean | 'any';
  /** A mask does not stop a running unit. For that, also set `running: false`. */
  readonly masked?: boolean;
  /** Manages a unit of this user's systemd instance, and enables lingering so that it runs without a login. */
  readonly user?: string;
  /**
   * Restarts a running unit if this run, or an interrupted one, has changed one of these resources. With `[]`, a changed
   * unit file may wait for a restart by hand.
   */
  readonly restartOn?: readonly Ensurable[];
  /**
   * Like `restartOn`, for changes that only need a reload. If nginx, haproxy or Apache rejects it, the host fails, and
   * with `validate` it gets its previous files back.
   */
  readonly reloadOn?: readonly Ensurable[];
  /**
   * Checks the whole configuration before the unit is started, restarted or reloaded: `` sh`nginx -t` ``. If it fails,
   * the files of `restartOn` and `reloadOn` are rolled back, and the unit is left as it is.
   */
  readonly validate?: Script;
  /**
   * A `waitFor` or `httpCheck` that shows that the daemon has loaded its configuration. It runs after each start, restart
   * and reload. If it fails, the host fails, and the next run restarts or reloads the unit again.
   */
  readonly verify?: Resource<ConditionState>;
  /**
   * How long the unit must stay up after each start, restart and reload. If it does not, the host fails, and the next run
   * repeats the action. By default, the host fails at the end of the run if the unit has crashed by then, or within 5 s.
   */
  readonly stayUpSeconds?: number;
}

/** @throws BadInput */
export function checkOptions(unit: string, desired: ServiceOptions): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9:_.@\\-]*$/.test(unit))
    throw badInput(`${unit} is not a valid systemd unit name`, { fix: 'use a name such as containerd.service' });
  if (desired.user !== undefined) checkAccountName(`service ${unit}`, desired.user);
  if (desired.validate !== undefined) assertScript(`service ${unit}: validate`, desired.validate);
  if (desired.verify !== undefined && desired.verify.effect !== 'wait') {
    throw badInput(`service ${unit}: verify is not a wait`, { fix: 'pass the result of waitFor or httpCheck' });
  }
  if (desired.stayUpSeconds !== undefined) checkStayUpSeconds(unit, desired.stayUpSeconds, desired);
  if (desired.masked === true && (desired.enabled === true || desired.running === true)) {
    throw badInput(`service ${unit}: a masked unit cannot be enabled or running`, {
      fix: 'remove masked, or remove enabled and running',
    });
  }
}

function checkStayUpSeconds(unit: string, seconds: number, { running, masked }: ServiceOptions): void {
  if (!Number.isInteger(seconds) || seconds < 1 || seconds > 86_400)
    throw badInput(`service ${unit}: stayUpSeconds is ${seconds}`, { fix: 'use a whole number from 1 to 86400' });
  if (running === false || masked === true)
    throw badInput(`service ${unit}: a stopped or masked unit cannot stay up`, { fix: 'remove stayUpSeconds' });
}
