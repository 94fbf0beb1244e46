// What is checked once more when the plays have ended. lib/engine/final-checks.ts runs it.

import { currentFaultScope, type Fault, type FaultScope } from '../core/faults.ts';
import { runState } from '../core/run.ts';
import type { Script } from '../script/sh.ts';

export interface FinalCheck {
  /** A read-only script. */
  readonly script: Script;
  /** Returns the faults that the script's output shows. It may also give notes. */
  judge(output: Buffer): readonly Fault[];
  /** The faults that the run has seen so far. They hold unless the script shows otherwise. */
  readonly suspected?: readonly Fault[];
  /** The `performance.now()` before which it does not run. A host waits once, for the latest of its checks. */
  readonly notBefore?: number;
  /** How long the script itself may wait, if it sees a reason. */
  readonly maxWaitSeconds?: number;
  /** Set if it already runs at the end of the host's `serial` batch, so that the next batch is spared the change. */
  readonly endsBatch?: boolean;
}

/** How long after its start a process is checked for a crash. */
export const settleSeconds = 5;

export interface PendingCheck extends FinalCheck {
  readonly scope: FaultScope;
}

/** By the host that they ask, and then by what they check. */
export const getFinalChecks = runState(() => new Map<string, Map<string, PendingCheck>>());

/** By the host whose role has set them, which differs with `on`. A check stays here while it runs, and if it fails. */
const getUnpassedChecks = runState(() => new Map<string, Set<PendingCheck>>());

export const unpassedChecksOf = (host: string): Set<PendingCheck> =>
  getUnpassedChecks().getOrInsertComputed(host, () => new Set());

/** For a check of `host` that has passed, or is no longer needed. */
export const releaseCheck = (host: string, check: PendingCheck): void =>
  void unpassedChecksOf(check.scope.host ?? host).delete(check);

/** Replaces the host's earlier check of the same subject. Without `check`, it only removes that. */
export function setFinalCheck(host: string, subject: string, check: FinalCheck | undefined): void {
  const earlier = getFinalChecks().get(host)?.get(subject);
  if (earlier !== undefined) releaseCheck(host, earlier);
  if (check === undefined) {
    getFinalChecks().get(host)?.delete(subject);
    return;
  }

  const pending = { ...check, scope: currentFaultScope() };
  getFinalChecks()
    .getOrInsertComputed(host, () => new Map<string, PendingCheck>())
    .set(subject, pending);
  unpassedChecksOf(pending.scope.host ?? host).add(pending);
}
