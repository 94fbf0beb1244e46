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

/** Replaces the host's earlier check of the same subject. Without `check`, it only removes that. */
export function setFinalCheck(host: string, subject: string, check: FinalCheck | undefined): void {
  if (check === undefined) getFinalChecks().get(host)?.delete(subject);
  else
    getFinalChecks()
      .getOrInsertComputed(host, () => new Map<string, PendingCheck>())
      .set(subject, {
        ...check,
        scope: currentFaultScope(),
      });
}
