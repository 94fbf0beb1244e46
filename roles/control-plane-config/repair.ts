// Restores the manifests of static pods that are down. Unlike the rest of the role, it needs no API server.

import { z } from 'zod';
import { type ApiServer, defineProbeKubectl } from '../../kube/api/kubectl.ts';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { restartKubelet } from '../../kube/control-plane/back-off.ts';
import { hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { listStaticPods, type StaticPod, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import {
  previousManifestPath,
  stagedManifestPath,
  stageManifest,
  staticPodHealthCheck,
} from '../../kube/control-plane/static-pod-lifecycle.ts';
import { type Drift, selectRepairs } from '../../kube/drift/decision.ts';
import { duplicateManifestsProbe } from '../../kube/drift/duplicate-manifests.ts';
import { exitUnlessRepairable, planRepair } from '../../kube/drift/node-state.ts';
import { addProtection } from '../../kube/etcd/protection.ts';
import { diagnoseFix } from '../../kube/etcd/repairs.ts';
import { fileSetResources } from '../../kube/kubeadm/component-files.ts';
import { buildInitConfig } from '../../kube/kubeadm/config.ts';
import { describeDrift, keepCopyOfFile } from '../../kube/kubeadm/drift.ts';
import { type ClusterSettings, clusterShape } from '../../kube/kubeadm/settings.ts';
import { manifestsDir } from '../../kube/paths.ts';
import {
  type Context,
  concurrentProbe,
  defineRole,
  lines,
  type Probe,
  type Resource,
  type Script,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { named, poll } from '../../lib/internal.ts';
import { findFileSet, manifestsProbe } from './pod-files.ts';
import { identityChanges, podChanges, staticPod } from './pods.ts';
import { assertSafeRepair } from './repair-checks.ts';

/** Run it on all control-plane nodes at once, because a member of etcd starts only together with a quorum. */
export const controlPlaneRepair = defineRole({
  name: 'control-plane-repair',
  vars: z.strictObject(clusterShape),
  run: repairPods,
});

/** A pod that is only starting gets this long, so that it receives changed vars in the rolling restart instead. */
const startSeconds = 20;

async function repairPods(context: Context, vars: ClusterSettings): Promise<void> {
  const { host, inventory, read } = context;
  const api = hostApiServer(host, vars);
  const [down, duplicates] = await Promise.all([
    read(downPodsProbe(listStaticPods(vars), api)),
    read(duplicateManifestsProbe),
  ]);
  for (const { message, fix } of duplicates) context.note(`${message}; ${fix}`, { id: 'kubeadm-drift' });
  if (down.length === 0) return;
  const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
  const config = buildInitConfig({ settings: vars, machine: host, controlPlanes });
  const pods = await read(manifestsProbe(listStaticPods(vars), config, vars));
  const differing = [...pods].flatMap(([pod, { current, desired }]) => {
    if (!down.includes(pod) || desired === '') return [];
    const fields = [...identityChanges(current, desired), ...podChanges(current, desired)].map(({ path }) => path);
    return fields.length === 0 ? [] : { pod, desired, fields, isMissing: current === '' };
  });
  if (differing.length === 0) return;
  if (vars.repairDrift === false) {
    await selectRepairs(context, false, differing.flatMap(toUnrepairedDrift));
    return;
  }
  const stillDown = await read(
    downPodsProbe(
      differing.map(({ pod }) => pod),
      api,
      startSeconds,
    ),
  );
  for (const { pod, desired } of differing.filter((each) => stillDown.includes(each.pod))) {
    const mayHaveRecovered = pod === 'kube-apiserver' && stillDown.includes('etcd') && !context.check;
    if (mayHaveRecovered && (await read(downPodsProbe([pod], api, startSeconds))).length === 0) continue;
    await assertSafeRepair(context, vars, pod, pods);
    await repairPod(context, vars, pod, desired);
    planRepair(context, staticPodManifestPath(pod));
  }
  if (stillDown.length > 0) await context.ensure(waitForApiServer(host.name, api));
}

interface DifferingPod {
  readonly pod: StaticPod;
  readonly fields: readonly string[];
  readonly isMissing: boolean;
}

/** The rolling restart corrects flags in any project, and always can for the controller manager and the scheduler. */
function toUnrepairedDrift({ pod, fields, isMissing }: DifferingPod): readonly Drift[] {
  if (!isMissing && pod !== 'etcd' && pod !== 'kube-apiserver') return [];
  const subject = staticPodManifestPath(pod);
  const problems = describeDrift(subject, isMissing ? 'missing' : fields);
  return [{ subject, problems, kind: isMissing ? 'damage' : 'edit' }];
}

/** An API server whose etcd has no quorum is not ready, but its manifest is not the cause. */
const livenessCheck = (pod: StaticPod, api: ApiServer): Script =>
  pod === 'kube-apiserver'
    ? lines(defineProbeKubectl(api), sh`k get --raw '/livez?exclude=etcd'`)
    : staticPodHealthCheck(pod, api);

/**
 * Lists the pods that have no manifest, or that are not healthy within `seconds`. A pod whose restart was interrupted gets
 * its previous manifest instead (`finishedRestart`), because the vars may be what it has failed with.
 */
function downPodsProbe(pods: readonly StaticPod[], api: ApiServer, seconds?: number): Probe<readonly StaticPod[]> {
  const checks = pods.map((pod) => {
    const isHealthy = sh`( ${livenessCheck(pod, api)} ) >/dev/null 2>&1`;
    const check = seconds === undefined ? isHealthy : poll(isHealthy, { seconds });
    return sh`{ { [ -s ${staticPodManifestPath(pod)} ] && { [ -f ${previousManifestPath(pod)} ] || ${check}; }; } || echo ${pod}; } &`;
  });
  return {
    script: concurrentProbe(named('down-static-pods', lines(exitUnlessRepairable, ...checks, sh`wait`))),
    parse: (out) => pods.filter((pod) => out.toString('utf8').split('\n').includes(pod)),
  };
}

/** There is no rollback: the previous manifest does not work, and etcd may have to wait for another member's repair. */
async function repairPod(
  { host, ensure }: Context,
  vars: ClusterSettings,
  pod: StaticPod,
  desired: string,
): Promise<void> {
  const api = hostApiServer(host, vars);
  const files = findFileSet(vars, pod);
  await ensure(files && fileSetResources(files), installedManifest(pod, desired, api), waitForPod(pod, api));
}

/**
 * A kubelet that has not reached an API server since its start keeps the old pod, which blocks the new one of that name.
 * So the kubelet restarts, even if the connection is lost.
 */
const installedManifest = (pod: StaticPod, desired: string, api: ApiServer): Resource<string> => ({
  ...staticPod(pod, desired, api),
  async apply(host) {
    const script = lines(
      stageManifest(pod),
      sh`trap '' HUP PIPE`,
      pod === 'etcd' ? addProtection(stagedManifestPath(pod)) : sh``,
      keepCopyOfFile(staticPodManifestPath(pod)),
      sh`mkdir -p ${manifestsDir} && mv -f ${stagedManifestPath(pod)} ${staticPodManifestPath(pod)} || exit 1`,
      restartKubelet,
    );
    await host.run(script, { stdin: desired, what: `restore the manifest of ${pod}` });
  },
});

const waitForPod = (pod: StaticPod, api: ApiServer): Resource<unknown> =>
  waitFor(`${pod} is healthy`, { until: staticPodHealthCheck(pod, api), seconds: 240, fix: diagnoseFix });
