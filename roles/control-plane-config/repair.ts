// Restores the manifests of static pods that are down. Unlike the rest of the role, it needs no API server.

import { z } from 'zod';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { listStaticPods, type StaticPod, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import {
  stagedManifestPath,
  stageManifest,
  staticPodHealthCheck,
} from '../../kube/control-plane/static-pod-lifecycle.ts';
import { duplicateManifestsProbe } from '../../kube/drift/duplicate-manifests.ts';
import { exitUnlessRepairable, planRepair } from '../../kube/drift/node-state.ts';
import { restartKubelet } from '../../kube/drift/restored-files.ts';
import { addProtection } from '../../kube/etcd/protection.ts';
import { diagnoseFix } from '../../kube/etcd/repairs.ts';
import { fileSetResources } from '../../kube/kubeadm/component-files.ts';
import { buildInitConfig } from '../../kube/kubeadm/config.ts';
import { keepCopyOfFile, noteDrift } from '../../kube/kubeadm/drift.ts';
import { type ClusterSettings, clusterShape } from '../../kube/kubeadm/settings.ts';
import { manifestsDir } from '../../kube/paths.ts';
import {
  type Context,
  concurrentProbe,
  defineRole,
  lines,
  type Probe,
  type Resource,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { named, poll } from '../../lib/internal.ts';
import { findFileSet, type Manifests, manifestsProbe } from './pod-files.ts';
import { identityChanges, isValidManifest, podChanges, staticPod } from './pods.ts';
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
  let isRepaired = false;
  for (const [pod, manifests] of pods) {
    const { current, desired } = manifests;
    if (!down.includes(pod) || desired === '') continue;
    const fields = [...identityChanges(current, desired), ...podChanges(current, desired)].map(({ path }) => path);
    if (fields.length === 0) continue;
    if (vars.repairDrift !== true) {
      // The rolling restart corrects the flags of the other two in any project.
      if (current === '' || pod === 'etcd' || pod === 'kube-apiserver')
        noteDrift(context, staticPodManifestPath(pod), current === '' ? 'missing' : fields);
    } else if ((await read(downPodsProbe([pod], api, startSeconds))).length > 0) {
      await assertSafeRepair(context, vars, pod, pods);
      await repairPod(context, vars, pod, manifests);
      planRepair(context, staticPodManifestPath(pod));
      isRepaired = true;
    }
  }
  if (isRepaired) await context.ensure(waitForApiServer(host.name, api));
}

/** Lists the pods that have no manifest, or that are not healthy within `seconds`. */
function downPodsProbe(pods: readonly StaticPod[], api: ApiServer, seconds?: number): Probe<readonly StaticPod[]> {
  const checks = pods.map((pod) => {
    const isHealthy = sh`( ${staticPodHealthCheck(pod, api)} ) >/dev/null 2>&1`;
    const check = seconds === undefined ? isHealthy : poll(isHealthy, { seconds });
    return sh`{ [ -s ${staticPodManifestPath(pod)} ] && ${check}; } || echo ${pod}`;
  });
  return {
    script: concurrentProbe(named('down-static-pods', lines(exitUnlessRepairable, ...checks))),
    parse: (out) => pods.filter((pod) => out.toString('utf8').split('\n').includes(pod)),
  };
}

async function repairPod(
  { host, ensure }: Context,
  vars: ClusterSettings,
  pod: StaticPod,
  { current, desired }: Manifests,
): Promise<void> {
  const api = hostApiServer(host, vars);
  const files = findFileSet(vars, pod);
  // etcd may have to wait for the repair of another member, so it is not rolled back.
  const canRollBack = pod !== 'etcd' && isValidManifest(current);
  await ensure(
    files && fileSetResources(files),
    canRollBack ? staticPod(pod, desired, api) : [installedManifest(pod, desired, api), waitForPod(pod, api)],
  );
}

/** The API server has crashed as long as etcd was down, so the kubelet restarts after etcd's repair. */
const installedManifest = (pod: StaticPod, desired: string, api: ApiServer): Resource<string> => ({
  ...staticPod(pod, desired, api),
  async apply(host) {
    const script = lines(
      stageManifest(pod),
      pod === 'etcd' ? addProtection(stagedManifestPath(pod)) : sh``,
      keepCopyOfFile(staticPodManifestPath(pod)),
      sh`mkdir -p ${manifestsDir} && mv -f ${stagedManifestPath(pod)} ${staticPodManifestPath(pod)} || exit 1`,
      pod === 'etcd' ? restartKubelet : sh``,
    );
    await host.run(script, { stdin: desired, what: `restore the manifest of ${pod}` });
  },
});

const waitForPod = (pod: StaticPod, api: ApiServer): Resource<unknown> =>
  waitFor(`${pod} is healthy`, { until: staticPodHealthCheck(pod, api), seconds: 240, fix: diagnoseFix });
