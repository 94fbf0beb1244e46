import { z } from 'zod';
import { type ApiServer, defineProbeKubectl, lessGarbageCollection } from '../../kube/api/kubectl.ts';
import { restartedPod } from '../../kube/control-plane/restarted-pod.ts';
import { type StaticPod, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import {
  parseInterruptedPods,
  previousManifestPath,
  printInterruptedPods,
} from '../../kube/control-plane/static-pod-lifecycle.ts';
import {
  componentFilesRoot,
  etcdFilesRoot,
  type FileSet,
  fileComponents,
  fileSetLink,
  fileSetResources,
  filesMountPath,
  findFileDirectories,
  listFileSets,
  mountsFiles,
  printControlPlaneFiles,
} from '../../kube/kubeadm/component-files.ts';
import { initPhasesExcept } from '../../kube/kubeadm/init-phases.ts';
import { type PodPatchSettings, withPodPatches } from '../../kube/kubeadm/patches.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import {
  type AnyResource,
  absent,
  type Context,
  command,
  type Probe,
  type Resource,
  removal,
  type Script,
  sh,
} from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';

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
export function reloadedPod(pod: StaticPod, { directory }: FileSet, api: ApiServer): Resource<string> {
  // A modification time in the future would cause a restart in every run.
  return restartedPod(pod, api, 'its files were changed on the host', sh`touch ${directory}/* || exit 1`);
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

const configMap = z.object({ data: z.object({ ClusterConfiguration: z.string() }) });

/** Skipping these generates every manifest in one process. */
const otherPhases = initPhasesExcept('etcd', 'control-plane');

/** The manifest on the host, and the one that kubeadm would generate now. */
export interface Manifests {
  readonly current: string;
  /** Empty if kubeadm is not installed. */
  readonly desired: string;
}

export interface ControlPlaneState {
  readonly pods: ReadonlyMap<StaticPod, Manifests>;
  /** The API server certificate in PEM format. */
  readonly certificate: string;
  /** The ClusterConfiguration in the kubeadm-config ConfigMap. */
  readonly stored: string;
  /** The directories and links of the components' files. */
  readonly filePaths: readonly string[];
  /** The files that are newer than the manifest of their pod. */
  readonly modifiedFiles: readonly string[];
  readonly interrupted: readonly StaticPod[];
}

/**
 * Reads the current configuration and the manifests that kubeadm generates from `config` and the patches of `settings`.
 * The result is undefined if the host is not a control-plane node yet. `--dry-run` writes only
 * to the script's temporary directory.
 */
export function controlPlaneStateProbe(
  pods: readonly StaticPod[],
  config: string,
  api: ApiServer,
  settings: PodPatchSettings,
): Probe<ControlPlaneState | undefined> {
  const scripts: Record<string, Script> = {
    joined: sh`[ -f ${staticPodManifestPath('kube-apiserver')} ] || exit 0
echo yes`,
    ...manifestSections(pods, config, settings),
    files: printControlPlaneFiles,
    modified: sh`for pod in ${pods}; do
  for f in ${componentFilesRoot}/"$pod"-*/* ${etcdFilesRoot}/"$pod"-*/*; do [ ! "$f" -nt "/etc/kubernetes/manifests/$pod.yaml" ] || echo "$f"; done
done`,
    interrupted: printInterruptedPods,
    certificate: sh`cat /etc/kubernetes/pki/apiserver.crt 2>/dev/null`,
    stored: sh`${defineProbeKubectl(api)}
k get --raw /api/v1/namespaces/kube-system/configmaps/kubeadm-config`,
  };
  return sections('control-plane-state', scripts, (output) => {
    if (output('joined') === '') return undefined;
    return {
      pods: parseManifests(pods, output),
      filePaths: output('files').split('\n'),
      modifiedFiles: output('modified').split('\n'),
      interrupted: parseInterruptedPods(output('interrupted')),
      certificate: output('certificate'),
      stored: configMap.parse(JSON.parse(output('stored'))).data.ClusterConfiguration,
    };
  });
}

/** Reads only the manifests, which needs no API server. */
export const manifestsProbe = (
  pods: readonly StaticPod[],
  config: string,
  settings: PodPatchSettings,
): Probe<ControlPlaneState['pods']> =>
  sections('control-plane-manifests', manifestSections(pods, config, settings), (output) =>
    parseManifests(pods, output),
  );

function manifestSections(
  pods: readonly StaticPod[],
  config: string,
  settings: PodPatchSettings,
): Record<string, Script> {
  const patched = withPodPatches(config, settings);
  const manifests = pods.flatMap((pod) => [
    [`current-${pod}`, sh`cat ${staticPodManifestPath(pod)} 2>/dev/null`] as const,
    [`desired-${pod}`, sh`find "$d" -name ${`${pod}.yaml`} -exec cat {} +`] as const,
  ]);
  return {
    render: sh`d=$(mktemp -d) || exit 1
trap 'rm -rf "$d"' EXIT
printf %s ${patched.config} >"$d/config"
${patched.prepare}
if command -v kubeadm >/dev/null; then
  ${lessGarbageCollection} KUBEADM_INIT_DRYRUN_DIR="$d" kubeadm init --dry-run --skip-phases ${otherPhases} --config "$d/config" >"$d/log" 2>&1 </dev/null ||
    { tail -n 20 "$d/log" >&2; exit 1; }
fi`,
    ...Object.fromEntries(manifests),
  };
}

function parseManifests(pods: readonly StaticPod[], output: (section: string) => string): ControlPlaneState['pods'] {
  const manifest = (key: string): string => output(key).replace(/^\s+$/, '');
  return new Map(
    pods.map((pod) => [pod, { current: manifest(`current-${pod}`), desired: manifest(`desired-${pod}`) }]),
  );
}
