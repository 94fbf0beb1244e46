import { randomInt } from 'node:crypto';
import { it } from 'vitest';
import { withApiClient } from '../api-client.ts';
import { expectAvailability } from './applications.ts';
import { type Cluster, type ClusterState, type CommandLine, createCluster } from './cluster.ts';
import { expectInvariants, expectNoFailedRequest } from './invariants.ts';

/** A scenario is one cluster that goes through a list of steps, with the same invariants after each. */

export interface Step {
  readonly title: string;
  /** How the step changes the cluster. `run` and all later steps get the result. */
  readonly state?: Partial<ClusterState>;
  /** Requests may fail during the step, or there is no API yet. */
  readonly isOutage?: boolean;
  /** The step leaves no cluster, or an operation unfinished on purpose, so that no invariant holds after it. */
  readonly isUnfinished?: boolean;
  /** The step drains a node, during which the cluster's applications must keep a Ready replica. */
  readonly drains?: boolean;
  run(cluster: Cluster): unknown;
}

const seed = Number(process.env['KONVERGE_SEED'] ?? randomInt(2 ** 31));

async function expectStepToPass(step: Step, cluster: Cluster): Promise<void> {
  const { controlPlane, workers: [worker] = [] } = cluster.shape;
  const { applications } = cluster;
  const run = () =>
    step.drains === true && applications !== undefined
      ? expectAvailability(applications, step.title, () => step.run(cluster))
      : step.run(cluster);
  if (step.isOutage === true || controlPlane.length < 3 || worker === undefined) await run();
  else expectNoFailedRequest(await withApiClient({ on: worker }, step.title, run));
  if (step.isUnfinished !== true) expectInvariants(cluster);
}

/** Declares a test for each step. The steps after a failed one are skipped; `-t` repeats one on the cluster as it is. */
export function scenario(commandLine: CommandLine, initial: ClusterState, steps: readonly Step[]): void {
  let state = initial;
  let hasFailed = false;
  for (const step of steps) {
    state = { ...state, ...step.state };
    const cluster = createCluster(commandLine, state, `${seed} ${step.title}`);
    it(`${step.title} (KONVERGE_SEED=${seed})`, { timeout: 30 * 60_000 }, async ({ skip, onTestFailed }) => {
      skip(hasFailed, 'an earlier step has failed');
      onTestFailed(() => {
        hasFailed = true;
      });
      await expectStepToPass(step, cluster);
    });
  }
}
