import { hostApiServer, requireControlPlane } from '../../../kube/control-plane/nodes.ts';
import { hasGate, passedGate } from '../../../kube/drain/gate.ts';
import { etcdPrerequisite } from '../../../kube/etcd/versions.ts';
import {
  type HostSet,
  hostSet,
  type Play,
  type PlayOptions,
  type Problem,
  play,
  type Step,
  tasks,
} from '../../../lib/index.ts';
import { getOwn, omitUndefined } from '../../../lib/internal.ts';
import { etcdIntermediate } from '../../../roles/etcd-intermediate/index.ts';
import { patchSettings } from '../../../roles/os-patch/internal.ts';
import {
  anywhere,
  controlPlanes,
  differs,
  type Effect,
  type Feature,
  otherHosts,
  perNode,
} from '../../core/feature.ts';
import { getKubeletSettings } from '../../core/kubelet-settings.ts';
import { error } from '../../core/problems.ts';
import { each } from '../../core/rules.ts';
import { buildAdmissionVars, builtInVars, pluginName } from '../../core/settings.ts';
import { artifactSources } from '../../core/sources.ts';
import { type ClusterHost, isNode, isWorker, usesExternalEtcd } from '../../core/topology.ts';
import { parseBoolean } from '../../core/values.ts';
import type { ClusterVars } from '../../vars.ts';
import { buildEndpointVars, buildModeVars } from '../endpoint/modes.ts';
import { buildPackageVars, type KubeadmBuilder } from '../kubeadm/index.ts';
import { getCiliumVersion } from '../network/plugins/cilium-values.ts';
import { effectiveKubeadm } from '../security/components.ts';

/** Returns the versions, other than those of Kubernetes and containerd, that upgrade-preflight checks. */
export const upgradeTargets = ({ vars }: ClusterHost) => ({
  etcdVersion: vars.versions.etcd,
  calico: pluginName(vars) === 'calico' ? vars.versions.calico : undefined,
  // `site` may keep an older version, so the checks that both playbooks share do not compare the default.
  ...(pluginName(vars) === 'cilium' && { cilium: getCiliumVersion(vars) }),
});

/** Takes external etcd through the release that `versions.etcd` requires first. Run it with `serial: 1`. */
export const etcdIntermediateStep: Step<ClusterVars> = etcdIntermediate
  .for(({ vars }: ClusterHost) => {
    const target = vars.versions.etcd;
    const version = etcdPrerequisite(target)?.release ?? target;
    const source = artifactSources('etcd', { ...vars, versions: { ...vars.versions, etcd: version } });
    return { target, version, source, dataDir: vars.etcd.dataDir };
  })
  .when((host) => usesExternalEtcd(host) && etcdPrerequisite(host.vars.versions.etcd) !== undefined)
  .tagged('etcd');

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

/** Holds the run after a drained node, as `drain.workloadSeconds` and `drain.pauseSeconds` say. */
export const drainGateStep: Step<ClusterVars> = tasks<ClusterVars>(
  'drain-gate',
  async (context, { cluster, drain }) => {
    const access = { controlPlaneGroup: 'controlPlane', apiPort: cluster.apiPort };
    if (context.check)
      return context.note(
        `after a drain: wait up to ${drain.workloadSeconds ?? 0} s for the workloads, and pause for ${drain.pauseSeconds ?? 0} s`,
      );
    const via = await requireControlPlane(context, access, 'recover a control-plane node, then run again');
    await via.ensure(passedGate(context.host.name, hostApiServer(via.host, access), drain));
  },
  { when: (host) => isNode(host) && hasGate(host.vars.drain) },
);

/** Checks that every worker has the label that `drain.batchLabel` names. */
const checkBatchLabel = (hosts: readonly ClusterHost[]): readonly Problem[] =>
  hosts.filter(isWorker).flatMap((host) => {
    const key = host.vars.drain.batchLabel;
    if (key === undefined || getLabel(host, key) !== undefined) return [];
    const fix = 'set that label in node.labels of every worker, or remove drain.batchLabel';
    return [{ path: ['drain', 'batchLabel'], host: host.name, message: `the worker has no label ${key}`, fix }];
  });

/** Builds the vars of role os-patch. */
function buildOsPatchVars({ vars }: ClusterHost) {
  const { seconds, ...drain } = buildDrainVars(vars);
  const { rebootOnce, ...settings } = builtInVars(vars).patch ?? patchSettings.parse({});
  return {
    ...settings,
    rebootOnce,
    ...buildEndpointVars(vars),
    drainSeconds: seconds,
    ...drain,
    ...buildAdmissionVars(vars),
  };
}

const buildDrainVars = ({ drain }: ClusterVars) => ({
  seconds: drain.seconds,
  deleteUnmanagedPods: drain.deleteUnmanagedPods || drain.evenAlone,
  ...(hasGate(drain) && { gate: true }),
});

/** The role reads only the field, which the flag fail-cgroupv1 overrides. */
function withCgroupFlag(kubeadm: ClusterVars['kubeadm']): ClusterVars['kubeadm']['kubelet'] {
  const failCgroupV1 = parseBoolean(getKubeletSettings(kubeadm).get('failCgroupV1'));
  return { ...kubeadm.kubelet, ...omitUndefined({ failCgroupV1 }) };
}

export const upgradeRoleVars = (kubeadm: KubeadmBuilder) => ({
  upgradePreflight: (host: ClusterHost) => ({
    ...kubeadm(host),
    ...upgradeTargets(host),
    ...omitUndefined({ ignoreRemovedApis: host.vars.ignoreRemovedApis }),
    kubelet: withCgroupFlag(effectiveKubeadm(host.vars)),
    containerd: host.vars.versions.containerd,
    deleteUnmanagedPods: buildDrainVars(host.vars).deleteUnmanagedPods,
    ...buildAdmissionVars(host.vars),
  }),
  osPatch: buildOsPatchVars,
  kubeadmUpgrade: kubeadm,
  kubeadmPackage: buildPackageVars,
  nodeDrained: ({ vars }: ClusterHost) => ({
    ...buildDrainVars(vars),
    version: vars.versions.kubernetes,
    containerd: vars.versions.containerd,
    runc: vars.versions.runc,
    apiPort: vars.cluster.apiPort,
  }),
  kubeletUpgrade: (host: ClusterHost) => ({
    ...buildPackageVars(host),
    ignorePreflightErrors: host.vars.kubeadm.ignorePreflightErrors,
    apiPort: host.vars.cluster.apiPort,
    ...buildModeVars(host.vars.cluster),
    kubelet: effectiveKubeadm(host.vars).kubelet,
  }),
});

export const upgradeFeature: Feature = {
  effects: {
    upgradePath: {
      scope: controlPlanes,
      ifDifferent: differs('upgrade uses the value of the first control-plane node'),
    },
    ignoreRemovedApis: { scope: controlPlanes },
    drain: perNode,
    ...each<Effect>('drain.batch drain.batchLabel', {
      scope: otherHosts,
      ifDifferent: () => error('all workers must have the same value', 'set it once, in all.yaml or workers.yaml'),
    }),
    patch: anywhere,
  },
  checks: [checkBatchLabel],
};
