// The faults and notes of a `service` that needs no change: options that do not have the effect that they suggest.

import { fault } from '../../core/faults.ts';
import { type Remark, withId } from '../note-ids.ts';
import type { ServiceOptions } from './service-options.ts';
import { isUp, type ServiceState } from './service-probe.ts';
import { journalCommand } from './user-manager.ts';

export interface DeclaredService extends ServiceOptions {
  readonly id: string;
  readonly unit: string;
  readonly hasHandlers: boolean;
}

export const listRemarks = (service: DeclaredService, state: ServiceState): readonly Remark[] =>
  [ignoredEnable, activeTriggers, wantingUnits, maskedRunning, missingUnit, missingWorkers, restartLoop].flatMap(
    (find) => find(service, state),
  );

/** The states that `systemctl enable` does not change, each with its cause and fix. They count as enabled to converge. */
export const cannotBeEnabled: ReadonlyMap<string, readonly [cause: string, fix: string]> = new Map([
  ['static', ['it has no [Install] section', 'add one with WantedBy=, or enable the timer or socket that starts it']],
  ['indirect', ['its [Install] section has no WantedBy= for it', 'add one, or enable the unit that its Also= names']],
  ['alias', ['it is an alias', 'use the name of the unit that it points to']],
  ['generated', ['it is generated, and no unit wants it', 'change its source, such as noauto in /etc/fstab']],
  ['transient', ['it is transient, and ends with this boot', 'write a unit file for it']],
]);

/** A package's static unit is started in the way that the package intends. */
function ignoredEnable({ id, enabled }: DeclaredService, state: ServiceState): readonly Remark[] {
  const { file, isWanted, isLocal, isStartedOnDemand } = state;
  const reason = isWanted === true && file !== 'transient' ? undefined : cannotBeEnabled.get(file);
  if (enabled !== true || reason === undefined) return [];

  const [cause, fix] = reason;
  const message = `enabled: true does not start ${id} at boot, because ${cause}`;
  return file === 'static' && isLocal === true && isStartedOnDemand !== true
    ? [fault('service-not-enabled', { message, fix })]
    : withId('service-not-enabled', [`${message}; ${fix}`]);
}

/** Without `enabled: false`, the unit may only be stopped for maintenance. */
function activeTriggers({ id, enabled, running, user }: DeclaredService, state: ServiceState): readonly Remark[] {
  if (state.load !== 'loaded' || running !== false) return [];

  return (state.triggers ?? []).map((name) => {
    const message = `${name} is active, and can start ${id} again`;
    const fix = 'stop and disable it too';
    if (enabled !== false || !name.endsWith('.socket'))
      return { id: 'service-started-by-other', text: `${message}; ${fix}` };

    const title = `service ${name}${user === undefined ? '' : ` of ${user}`}`;
    return fault('service-started-by-other', { message, fix, isIntended: (declared) => declared.has(title) });
  });
}

function wantingUnits({ id, enabled, running }: DeclaredService, { load, wantedBy }: ServiceState): readonly Remark[] {
  if (load !== 'loaded' || running === true || enabled !== false || wantedBy === undefined) return [];
  return withId('service-started-by-other', [
    `enabled: false does not keep ${wantedBy.join(', ')} from starting ${id}; if it must never run, set masked: true`,
  ]);
}

function maskedRunning({ id, masked, running }: DeclaredService, state: ServiceState): readonly Remark[] {
  if (masked !== true || running !== undefined || !isUp(state)) return [];
  return withId('service-masked-running', [
    `masked: true does not stop ${id}, which is still running; add running: false, or running: 'any' to leave it`,
  ]);
}

/** A service with only handlers would otherwise accept any name. */
function missingUnit(service: DeclaredService, state: ServiceState): readonly Remark[] {
  const { id, hasHandlers, enabled, running, masked } = service;
  if (!hasHandlers || state.load !== 'not-found' || (enabled ?? running ?? masked) !== undefined) return [];

  const message = `there is no unit ${id} to restart or reload`;
  return [describeMissingUnit(state.id, message, "correct the name, or set running: 'any' if it is optional")];
}

/**
 * @param answeredId - systemd repeats the name of a missing unit. A host of `konverge/testing` does not, and it does not
 * know which units a package brings, so it gets a note.
 */
export const describeMissingUnit = (answeredId: string | undefined, message: string, fix: string): Remark =>
  answeredId ? fault('unit-missing', { message, fix }) : { id: 'unit-missing', text: `${message}; ${fix}` };

function restartLoop({ id, unit, user, running }: DeclaredService, state: ServiceState): readonly Remark[] {
  if (running !== true || state.isCrashing !== true) return [];

  const fix = `correct the error in the journal (${journalCommand(unit, user)} on the host), then run again`;
  return [fault('service-crashed', { message: `${id} keeps crashing`, fix })];
}

function missingWorkers({ id, unit, user, running }: DeclaredService, state: ServiceState): readonly Remark[] {
  if (state.hasNoWorkers !== true || !isUp(state) || running === false) return [];
  return [
    fault('service-without-workers', {
      message: `${id} is active, but nginx has no worker left, and answers no request`,
      fix: `correct the error in nginx's error log or in ${journalCommand(unit, user)}, and reload it`,
    }),
  ];
}
