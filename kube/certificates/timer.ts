import { type AnyResource, absent, timerAbsent } from '../../lib/index.ts';

export const renewalTimer = 'konverge-certificates';

/** It is written before the timer and removed after it, so without it there is no timer. */
export const renewalProgram = `/usr/local/sbin/${renewalTimer}`;

export const renewalTimerAbsent = (): readonly AnyResource[] => [timerAbsent(renewalTimer), absent(renewalProgram)];
