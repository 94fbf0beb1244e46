import { getAtPath } from '../../lib/core/objects.ts';
import type { Probe } from '../../lib/resources/contract.ts';
import { describeObject, isSecretObject, type KubeObject } from '../manifests/kube-object.ts';
import { parseRendered } from './objects.ts';
import { type HelmReleaseState, releaseProbe } from './probe.ts';
import type { ReleaseRef } from './storage.ts';

export interface HelmReleaseStatus {
  /** Why the cluster could not be queried. */
  readonly problem?: string | undefined;
  /** That of the last revision, or undefined if the release is not installed. */
  readonly status?: string | undefined;
  readonly revision?: number | undefined;
  /** Such as `podinfo-6.7.1`. This and the lists are known only for a deployed revision that konverge has recorded. */
  readonly chart?: string | undefined;
  /** The objects that are missing or were changed by hand. */
  readonly drift: readonly string[];
  readonly workloads: readonly {
    readonly title: string;
    readonly name: string;
    readonly namespace: string;
    readonly isReady: boolean;
  }[];
  /** The live objects of its manifest that are Secrets, with their data. */
  readonly secrets: readonly KubeObject[];
  /** The identities of the Secrets among its hooks, which the probe does not read. */
  readonly hookSecrets: readonly KubeObject[];
}

/** Reads the health of a release. It shares its processes with the probes of `helmRelease`. */
export function helmReleaseStatus(ref: ReleaseRef): Probe<HelmReleaseStatus> {
  const probe = releaseProbe(ref);
  return {
    script: probe.script,
    parse: (out) => toStatus(ref, probe.parse(out)),
    assumed: { drift: [], workloads: [], secrets: [], hookSecrets: [] },
  };
}

function toStatus(ref: ReleaseRef, { problem, history, current }: HelmReleaseState): HelmReleaseStatus {
  return {
    problem,
    status: history.at(-1)?.status,
    revision: history.at(-1)?.number,
    chart: current?.release.chart,
    drift: (current?.drift ?? []).map(({ desired, live }) => describeObject(live ?? desired)),
    workloads: (current?.objects ?? [])
      .filter(({ desired }) => desired.apiVersion === 'apps/v1' && desired.kind !== 'ControllerRevision')
      .map(({ desired, live }) => ({
        title: describeObject(live ?? desired),
        name: desired.metadata.name,
        namespace: desired.metadata.namespace ?? ref.namespace,
        isReady: live !== undefined && isReady(live),
      })),
    secrets: (current?.objects ?? []).flatMap(({ live }) => live ?? []).filter(isSecretObject),
    hookSecrets: (current?.release.hooks ?? [])
      .flatMap(({ manifest }) => parseRendered(manifest))
      .filter(isSecretObject)
      .map(({ apiVersion, kind, metadata: { name, namespace = ref.namespace } }) => ({
        apiVersion,
        kind,
        metadata: { name, namespace },
      })),
  };
}

function isReady(workload: KubeObject): boolean {
  const count = (...path: readonly string[]): number => Number(getAtPath(workload, path) ?? 0);
  return workload.kind === 'DaemonSet'
    ? count('status', 'numberReady') >= count('status', 'desiredNumberScheduled')
    : count('status', 'readyReplicas') >= count('spec', 'replicas');
}
