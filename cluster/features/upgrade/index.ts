import { fileExistsProbe } from '../../../kube/api/record.ts';
import { hostApiServer, requireControlPlane } from '../../../kube/control-plane/nodes.ts';
import { hasGate, passGate } from '../../../kube/drain/gate.ts';
import { etcdPrerequisite } from '../../../kube/etcd/versions.ts';
import { kubeletConf } from '../../../kube/paths.ts';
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
import { getOwn, groupBy, memoizeWeakly, omitUndefined, splitIntoBatches } from '../../../lib/internal.ts';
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
import { buildAdmissionVars, buildWorkloadVars } from '../../core/settings.ts';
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
  calico: vars.network.plugin === 'calico' ? vars.versions.calico : undefined,
  // `keepNewer` sets it if it has chosen that version.
  ...('refuseCalicoDowngrade' in vars && { refuseCalicoDowngrade: true }),
  // `site` may keep an older version, so the checks that both playbooks share do not compare the default.
  ...(vars.network.plugin === 'cilium' && { cilium: getCiliumVersion(vars) }),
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
  getOwn(vars.node?.labels ?? {}, key) ?? undefined;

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

/** With `drain.batchLabel`, returns the batch of each worker in a run without `--limit`. */
const findLabelBatches = memoizeWeakly((hosts: readonly ClusterHost[]): ReadonlyMap<string, string[]> => {
  const workers = hosts.filter(isWorker);
  const { batch = '100%', batchLabel } = workers[0]?.vars.drain ?? {};
  if (batchLabel === undefined) return new Map();
  const batches = [...groupBy(workers, (host) => getLabel(host, batchLabel)).values()].flatMap((sameLabel) =>
    splitIntoBatches(sameLabel, toOptions(batch).serial).map((members) => members.map(({ name }) => name)),
  );
  return new Map(batches.flatMap((names) => names.map((name) => [name, names] as const)));
});

/** After a drained node, waits up to `drain.workloadSeconds` for its workloads, and pauses for `drain.pauseSeconds`. */
export const drainGateStep: Step<ClusterVars> = tasks<ClusterVars>(
  'drain-gate',
  async (context, { cluster, drain }) => {
    const access = { controlPlaneGroup: 'controlPlane', apiPort: cluster.apiPort };
    if (context.check) {
      if (drain.pauseSeconds) context.note(`after a drain: pause for ${drain.pauseSeconds} s`);
      return;
    }
    // Hosts can be patched before there is a cluster.
    if (!(await context.read(fileExistsProbe(kubeletConf)))) return;
    const via = await requireControlPlane(context, access, 'recover a control-plane node, then run again');
    await passGate(via, hostApiServer(via.host, access), context.host.name, { ...drain, note: context.note });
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
function buildOsPatchVars(host: ClusterHost, workers: readonly ClusterHost[]) {
  const { vars } = host;
  const { seconds, ...drain } = buildDrainVars(host, workers);
  const { rebootOnce, ...settings } = vars.patch ?? patchSettings.parse({});
  return {
    ...settings,
    rebootOnce,
    ...buildEndpointVars(vars),
    drainSeconds: seconds,
    ...drain,
    ...buildAdmissionVars(vars),
  };
}

const buildDrainVars = ({ name, vars }: ClusterHost, workers: readonly ClusterHost[]) => ({
  seconds: vars.drain.seconds,
  deleteUnmanagedPods: vars.drain.deleteUnmanagedPods,
  ...buildWorkloadVars(vars),
  ...omitUndefined({
    batchNodes: findLabelBatches(workers).get(name),
    useMaxUnavailable: vars.drain.useMaxUnavailable,
  }),
  ...(hasGate(vars.drain) && { gate: true }),
});

/** The role reads only the field, which the flag fail-cgroupv1 overrides. */
function withCgroupFlag(kubeadm: ClusterVars['kubeadm']): ClusterVars['kubeadm']['kubelet'] {
  const failCgroupV1 = parseBoolean(getKubeletSettings(kubeadm).get('failCgroupV1'));
  return { ...kubeadm.kubelet, ...omitUndefined({ failCgroupV1 }) };
}

export const upgradeRoleVars = (kubeadm: KubeadmBuilder, workers: readonly ClusterHost[]) => ({
  upgradePreflight: (host: ClusterHost) => ({
    ...kubeadm(host),
    ...upgradeTargets(host),
    ...omitUndefined({ ignoreRemovedApis: host.vars.ignoreRemovedApis }),
    kubelet: withCgroupFlag(effectiveKubeadm(host.vars)),
    containerd: host.vars.versions.containerd,
    deleteUnmanagedPods: buildDrainVars(host, workers).deleteUnmanagedPods,
    ...buildAdmissionVars(host.vars),
  }),
  osPatch: (host: ClusterHost) => buildOsPatchVars(host, workers),
  kubeadmUpgrade: kubeadm,
  kubeadmPackage: buildPackageVars,
  nodeDrained: (host: ClusterHost) => ({
    ...buildDrainVars(host, workers),
    version: host.vars.versions.kubernetes,
    containerd: host.vars.versions.containerd,
    runc: host.vars.versions.runc,
    apiPort: host.vars.cluster.apiPort,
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
