import { withAnnotation } from '../../kube/certificates/restart.ts';
import { type StaticPod, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { previousManifestPath, replaceStaticPod } from '../../kube/control-plane/static-pod-replace.ts';
import { fileComponents, filesMountPath, mountsFiles } from '../../kube/kubeadm/component-files.ts';
import {
  type FileSet,
  fileSetLink,
  fileSetResources,
  findFileDirectories,
  listFileSets,
} from '../../kube/kubeadm/file-resources.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import {
  type AnyResource,
  absent,
  type Context,
  command,
  type Resource,
  removal,
  type Script,
  sh,
} from '../../lib/index.ts';
import type { ControlPlaneState } from './state.ts';

/** Returns the files that the vars give to a pod. */
export const findFileSet = ({ files }: ClusterSettings, pod: StaticPod): FileSet | undefined =>
  listFileSets(files).find(({ component }) => fileComponents[component] === pod);

/**
 * Restores the files that a running pod uses, if someone has changed them. Returns the pods that may have read other
 * content. A file that is newer than the manifest shows this even if the run that restored it was killed.
 */
export async function restoreFilesInUse(
  { ensure }: Context,
  vars: ClusterSettings,
  { pods, modifiedFiles }: ControlPlaneState,
): Promise<readonly StaticPod[]> {
  const inUse = [...pods].flatMap(([pod, { current }]) => {
    const set = findFileSet(vars, pod);
    return set !== undefined && current.includes(set.directory) ? { pod, set } : [];
  });
  const outdated: StaticPod[] = [];
  for (const { pod, set } of inUse) {
    const [, ...files] = await ensure(...fileSetResources(set));
    const isModified = modifiedFiles.some((path) => path.startsWith(`${set.directory}/`));
    if (isModified || files.some(({ status }) => status !== 'ok')) outdated.push(pod);
  }
  return outdated;
}

/** Restarts a pod whose manifest is up to date, so that it reads its restored files. */
export function reloadedPod(pod: StaticPod, { directory }: FileSet, healthCheck: Script): Resource<string> {
  const stamp = new Date().toISOString();
  return {
    kind: 'static-pod',
    id: pod,
    probe: { script: sh`cat ${staticPodManifestPath(pod)}`, parse: (out) => out.toString('utf8') },
    diff: (manifest) => (manifest.includes(stamp) ? [] : [{ path: 'restart (its files were changed on the host)' }]),
    async apply(host, manifest) {
      // A modification time in the future would cause a restart in every run.
      const script = sh`touch ${directory}/* || exit 1
${replaceStaticPod(pod, healthCheck)}`;
      await host.run(script, { stdin: withAnnotation(manifest, stamp), what: `restart ${pod}`, timeout: 400 });
    },
  };
}

/** Removes the files of a failed restart, unless the pod's manifest or its saved predecessor still names them. */
export const discardedFiles = (pod: StaticPod, { directory }: FileSet): Resource<unknown> =>
  command(`remove the rejected files of ${pod}`, {
    changes: [{ path: 'directory', from: directory }],
    unless: sh`[ ! -d ${directory} ] || grep -qsF ${directory} ${staticPodManifestPath(pod)} ${previousManifestPath(pod)}`,
    run: sh`${removal}
remove_tree ${directory}`,
  });

const links = (['apiServer', 'controllerManager', 'scheduler'] as const).map(filesMountPath);

/** Updates the links, and removes the files that neither the pods nor `stored`, the ConfigMap kubeadm-config, name. */
export function tidiedFiles(vars: ClusterSettings, state: ControlPlaneState, stored: string): readonly AnyResource[] {
  // Without kubeadm there is no desired manifest, and the current one stays.
  const manifests = [...state.pods.values()].map(({ current, desired }) => desired || current).join('\n');
  const used = findFileDirectories(manifests);
  const kept = new Set([
    ...[...used, ...findFileDirectories(stored)].map(({ directory }) => directory),
    ...used.flatMap(({ component }) => (mountsFiles(component) ? filesMountPath(component) : [])),
  ]);
  const isManaged = (path: string): boolean =>
    findFileDirectories(path).some(({ directory }) => directory === path) || links.includes(path);
  return [
    ...listFileSets(vars.files).flatMap((set) => (manifests.includes(set.directory) ? fileSetLink(set) : [])),
    ...state.filePaths
      .filter((path) => isManaged(path) && !kept.has(path))
      .map((path) => absent(path, { recursive: true })),
  ];
}
