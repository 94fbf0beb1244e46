// Reports a restart of static pods that its script has rolled back, as `withRollback` does for a service.

import { KonvergeError, type Script, type Writer } from '../../lib/index.ts';
import { failedRollbackError, rolledBackError } from '../../lib/internal.ts';
import type { StaticPod } from './static-pod.ts';

/** What `roll_back` in replace-static-pods.sh prints. */
const rollbackReport =
  /^(\S+) did not become healthy: the previous manifest was restored(, but the pod is still unhealthy)?\./m;

type RunOptions = NonNullable<Parameters<Writer['run']>[1]>;

interface RestartOptions extends RunOptions {
  readonly pods: readonly StaticPod[];
  /** It keeps its new manifest unless it has failed itself. */
  readonly irreversible?: StaticPod | undefined;
}

/** Runs a script that ends with `replaceStaticPods`. */
export async function runRestart(
  host: Pick<Writer, 'host' | 'run'>,
  script: Script,
  { pods, irreversible, ...options }: RestartOptions,
): Promise<void> {
  try {
    await host.run(script, options);
  } catch (error) {
    if (!(error instanceof KonvergeError)) throw error;
    const [, culprit, isStillDown] = rollbackReport.exec(error.details.said ?? '') ?? [];
    if (culprit === undefined) throw error;

    const failure = new KonvergeError(error.code, `${culprit} did not become healthy`, {
      ...error.details,
      fix: 'correct the error in its log, then run again',
    });
    if (isStillDown !== undefined)
      throw failedRollbackError(failure, `${culprit} is unhealthy with its previous manifest too`);

    const isKept = (pod: StaticPod): boolean => pod === irreversible && pod !== culprit;
    const toTitle = (pod: StaticPod): string => `static-pod ${pod}`;
    throw rolledBackError(failure, host.host, {
      restored: pods.filter((pod) => !isKept(pod)).map(toTitle),
      kept: pods.filter(isKept).map(toTitle),
      hasEarlierChanges: false,
    });
  }
}
