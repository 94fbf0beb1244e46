import { builtInVars } from '../compat/redefined-vars.ts';
import { type HostSet, hostSet, type Play, type PlayOptions, type Problem, play, type Step } from '../lib/index.ts';
import { getOwn } from '../lib/internal.ts';
import type { ClusterVars } from './schema/index.ts';
import { type ClusterHost, isWorker } from './topology.ts';

const getLabel = ({ vars }: ClusterHost, key: string): string | undefined =>
  getOwn(builtInVars(vars).node?.labels ?? {}, key) ?? undefined;

const toOptions = (batch: number | string): PlayOptions => ({
  serial: typeof batch === 'number' ? batch : `${Number.parseInt(batch, 10)}%`,
  anyErrorsFatal: true,
});

/**
 * Returns the plays that run `steps` on `workers` in the batches of `drain.batch`, and stop at the first failure. With
 * `drain.batchLabel` each value of the label has its own play, so that no batch mixes two values, even with `--limit`.
 */
export function workerPlays(
  title: string,
  workers: HostSet<ClusterVars>,
  steps: readonly Step<ClusterVars>[],
): readonly Play<ClusterVars>[] {
  const { batch, batchLabel } = workers.hosts[0]?.vars.drain ?? {};
  if (batchLabel === undefined) return [play(title, workers, steps, toOptions(batch ?? '10%'))];
  const values = new Set(workers.hosts.map((host) => getLabel(host, batchLabel)));
  return [...values].map((value) => {
    const hosts = hostSet(workers.hosts.filter((host) => getLabel(host, batchLabel) === value));
    return play(`${title} (${batchLabel}=${value})`, hosts, steps, toOptions(batch ?? '100%'));
  });
}

/** Checks that every worker has the label that `drain.batchLabel` names. */
export const checkBatchLabel = (hosts: readonly ClusterHost[]): readonly Problem[] =>
  hosts.filter(isWorker).flatMap((host) => {
    const key = host.vars.drain.batchLabel;
    if (key === undefined || getLabel(host, key) !== undefined) return [];
    const fix = 'set that label in node.labels of every worker, or remove drain.batchLabel';
    return [{ path: ['drain', 'batchLabel'], host: host.name, message: `the worker has no label ${key}`, fix }];
  });
