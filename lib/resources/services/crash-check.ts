// Gives a note at the end of the run for a service that has crashed since konverge started or reloaded it.

import { lines, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import type { FinalCheck } from '../final-checks.ts';
import { readFields } from '../parse.ts';
import { journalCommand, selectUserManager } from './user-manager.ts';

interface StartedService {
  readonly unit: string;
  readonly user: string | undefined;
  /** systemd's NRestarts when konverge started or reloaded it. */
  readonly restarts: number;
}

export const crashCheck = (host: Writer, { unit, user, restarts }: StartedService): FinalCheck => ({
  script: lines(
    user === undefined ? sh`` : selectUserManager(user),
    sh`systemctl show -p LoadState,ActiveState,SubState,Result,NRestarts -- ${unit}`,
  ),
  judge(output) {
    const crash = describeCrash(output.toString(), restarts);
    if (crash === undefined) return [];

    const advice = `the cause is in the journal (${journalCommand(unit, user)} on the host)`;
    host.note?.(
      `${unit} did not stay up after this run started or reloaded it: ${crash}; ${advice}`,
      'service-crashed',
    );
    return [];
  },
});

/** A unit that is only inactive has not crashed: a later step may have stopped it. */
function describeCrash(properties: string, earlierRestarts: number): string | undefined {
  const field = readFields(properties.split('\n'), '=');
  if (field('LoadState') !== 'loaded' || field('ActiveState') === 'inactive') return undefined;

  const isDown = field('ActiveState') === 'failed' || field('SubState')?.startsWith('auto-restart') === true;
  if (isDown && field('Result') !== 'success') return `it has failed (${field('Result')})`;
  return Number(field('NRestarts')) > earlierRestarts ? 'systemd has had to restart it' : undefined;
}
