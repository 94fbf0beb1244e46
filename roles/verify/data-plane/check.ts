import { asKonvergeError, type Probe } from '../../../lib/index.ts';
import { isHostError } from '../../../lib/internal.ts';
import type { ApiServer } from '../../../lib/kubernetes/internal.ts';
import { type DataPlaneReport, diagnose } from './diagnose.ts';
import { planTests } from './plan.ts';
import { dataPlaneProbe } from './probe.ts';
import { allPoliciesProbe, topologyProbe } from './topology.ts';

interface DataPlaneAccess {
  /** The control-plane node that queries the API. */
  readonly controlPlane: string;
  readonly api: ApiServer;
  /** The hosts to test from. */
  readonly nodes: readonly string[];
  readonly read: <T>(host: string, probe: Probe<T>) => Promise<T>;
}

interface DataPlaneSettings {
  /** The value of `verify.dataPlane`. */
  readonly dataPlane: boolean;
  /** Whether konverge installs the network plugin. */
  readonly network: boolean;
}

const notTested = (reason: string): DataPlaneReport => ({
  problems: [],
  verified: [],
  skipped: [`the data plane: ${reason}`],
});

/**
 * Tests pod traffic, a cluster IP and cluster DNS from every node, for `verify` and `status`. Read-only; one round trip
 * to the control plane and one to each node. @throws ProbeFailed when the API does not answer
 */
export async function checkDataPlane(access: DataPlaneAccess, settings: DataPlaneSettings): Promise<DataPlaneReport> {
  if (!settings.dataPlane) return notTested('verify.dataPlane is false');
  if (!settings.network) return notTested('network.plugin is none');
  const { controlPlane, api, nodes, read } = access;
  const cluster = await read(controlPlane, topologyProbe(api, nodes.length));
  const errors = new Map<string, string>();
  const outcomes = await Promise.all(
    planTests(cluster, nodes).map(async (plan) => {
      try {
        return [{ plan, results: await read(plan.node.name, dataPlaneProbe(plan, cluster)) }];
      } catch (error) {
        if (!isHostError(error)) throw error;
        errors.set(plan.node.name, asKonvergeError(error).message);
        return [];
      }
    }),
  );
  const tested = outcomes.flat();
  const first = diagnose(cluster, tested);
  const report =
    first.problems.length === 0
      ? first
      : diagnose({ ...cluster, policies: await read(controlPlane, allPoliciesProbe(api)) }, tested);
  const names = new Set(tested.map(({ plan }) => plan.node.name));
  const untested = nodes
    .filter((name) => !names.has(name))
    .map((name) => `the data plane from ${name}: ${errors.get(name) ?? 'it is not a Ready Node'}`);
  return { ...report, skipped: [...report.skipped, ...untested] };
}
