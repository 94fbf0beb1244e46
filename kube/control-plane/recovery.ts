// Repairs of a control-plane node that need no API server.

import { type Context, command, type Probe, type Resource, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { componentFilesRoot, etcdFilesRoot, fileSetResources, listFileSets } from '../kubeadm/component-files.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { upgradeMarker } from '../paths.ts';
import { hostApiServer } from './nodes.ts';
import { controlPlaneComponents, printCrashLogs, type StaticPod, staticPodManifestPath } from './static-pod.ts';
import { previousManifestPath, staticPodHealthCheck } from './static-pod-replace.ts';

const staticPods = ['etcd', ...controlPlaneComponents] as const;

/**
 * Prints each pod whose restart never finished: `replaceStaticPods` keeps the previous manifest until then. It outlives
 * the run, so only a crash of the host leaves one. An upgrade resumes its own restarts. This starts no process.
 */
export const printInterruptedPods: Script = sh`[ -e ${upgradeMarker} ] || for pod in ${staticPods}; do
  [ ! -f "/etc/kubernetes/$pod.yaml.before" ] || echo "$pod"
done`;

export const parseInterruptedPods = (text: string): readonly StaticPod[] =>
  staticPods.filter((pod) => text.split('\n').includes(pod));

/** Keeps the new manifest if its pod is healthy, and otherwise restores the previous one, but never an older image. */
export function finishedRestart(pod: StaticPod, api: ApiServer): Resource<unknown> {
  const [manifest, previous] = [staticPodManifestPath(pod), previousManifestPath(pod)];
  return command(`interrupted restart of ${pod}`, {
    changes: [{ path: 'restore the previous manifest unless the pod is healthy' }],
    unless: sh`[ ! -f ${previous} ]`,
    run: sh`is_healthy() ( ${staticPodHealthCheck(pod, api)} ) >/dev/null 2>&1
if is_healthy || [ "$(grep ' image: ' ${previous})" != "$(grep ' image: ' ${manifest})" ]; then exec rm -f ${previous}; fi
touch ${previous} && mv -f ${previous} ${manifest} || exit 1
n=0
until is_healthy; do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(150)} ] || { { ${printCrashLogs}; } >&2; exit 1; }
  sleep 1
done`,
    timeout: 400,
  });
}

const damageProbe: Probe<string> = {
  script: sh`${printInterruptedPods}
grep -hF -e ${componentFilesRoot} -e ${etcdFilesRoot} ${staticPods.map(staticPodManifestPath)} 2>/dev/null || :`,
  parse: (out) => out.toString('utf8'),
};

/** For a node whose API server is down: restores the files that its pods use, and finishes an interrupted restart. */
export async function recoverStaticPods({ host, read, ensure }: Context, vars: ClusterSettings): Promise<void> {
  const found = await read(damageProbe);
  const resources = [
    ...listFileSets(vars.files).flatMap((set) => (found.includes(set.directory) ? fileSetResources(set) : [])),
    ...parseInterruptedPods(found).map((pod) => finishedRestart(pod, hostApiServer(host, vars))),
  ];
  if (resources.length > 0) await ensure(resources);
}
