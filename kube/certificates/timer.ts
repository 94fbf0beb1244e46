import { type AnyResource, absent, timerAbsent } from '../../lib/index.ts';

export const renewalTimer = 'konverge-certificates';

/** It is written before the timer and removed after it, so without it there is no timer. */
export const renewalProgram = `/usr/local/sbin/${renewalTimer}`;

/** Runs on etcd hosts, and signs the client certificates of control-plane nodes that do not have etcd's CA. */
export const signerTimer = 'konverge-etcd-signer';
export const signerProgram = `/usr/local/sbin/${signerTimer}`;

export const signerTimerAbsent = (): readonly AnyResource[] => [timerAbsent(signerTimer), absent(signerProgram)];

export const renewalTimerAbsent = (): readonly AnyResource[] => [timerAbsent(renewalTimer), absent(renewalProgram)];
