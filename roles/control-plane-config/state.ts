import { z } from 'zod';
import { type ApiServer, defineKubectl, lessGarbageCollection } from '../../kube/api/kubectl.ts';
import { parseInterruptedPods, printInterruptedPods } from '../../kube/control-plane/recovery.ts';
import { type StaticPod, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { componentFilesRoot, etcdFilesRoot } from '../../kube/kubeadm/component-files.ts';
import { printControlPlaneFiles } from '../../kube/kubeadm/file-resources.ts';
import { type Probe, sh } from '../../lib/index.ts';

const configMap = z.object({ data: z.object({ ClusterConfiguration: z.string() }) });

/** All phases of `kubeadm init` but `etcd` and `control-plane`. Skipping them generates every manifest in one process. */
const otherPhases = [
  'preflight',
  'certs',
  'kubeconfig',
  'kubelet-start',
  'wait-control-plane',
  'upload-config',
  'upload-certs',
  'mark-control-plane',
  'bootstrap-token',
  'kubelet-finalize',
  'addon',
  'show-join-command',
].join(',');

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
 * Reads the current configuration and the manifests that kubeadm generates from `config`. The result is undefined if
 * the host is not a control-plane node yet. `--dry-run` writes only to the script's temporary directory.
 */
export function controlPlaneStateProbe(
  pods: readonly StaticPod[],
  config: string,
  api: ApiServer,
): Probe<ControlPlaneState | undefined> {
  return {
    script: sh`[ -f ${staticPodManifestPath('kube-apiserver')} ] || exit 0
d=$(mktemp -d) || exit 1
trap 'rm -rf "$d"' EXIT
printf %s ${config} >"$d/config"
if command -v kubeadm >/dev/null; then
  ${lessGarbageCollection} KUBEADM_INIT_DRYRUN_DIR="$d" kubeadm init --dry-run --skip-phases ${otherPhases} --config "$d/config" >"$d/log" 2>&1 </dev/null ||
    { tail -n 20 "$d/log" >&2; exit 1; }
fi
for pod in ${pods}; do
  printf '\n@@ current %s\n' "$pod"; cat "/etc/kubernetes/manifests/$pod.yaml" 2>/dev/null
  printf '\n@@ desired %s\n' "$pod"; find "$d" -name "$pod.yaml" -exec cat {} +
done
printf '\n@@ files\n'; ${printControlPlaneFiles}
printf '\n@@ modified\n'
for pod in ${pods}; do
  for f in ${componentFilesRoot}/"$pod"-*/* ${etcdFilesRoot}/"$pod"-*/*; do [ ! "$f" -nt "/etc/kubernetes/manifests/$pod.yaml" ] || echo "$f"; done
done
printf '\n@@ interrupted\n'; ${printInterruptedPods}
printf '\n@@ certificate\n'; cat /etc/kubernetes/pki/apiserver.crt 2>/dev/null
printf '\n@@ stored\n'
${defineKubectl(api)}
k get --raw /api/v1/namespaces/kube-system/configmaps/kubeadm-config`,
    parse(out) {
      const text = out.toString('utf8');
      if (text === '') return undefined;
      const parts = new Map(text.split(/^@@ /m).map((part) => [part.split('\n', 1)[0], part.replace(/^.*\n/, '')]));
      const section = (name: string): string => parts.get(name)?.replace(/^\s+$/, '') ?? '';
      return {
        pods: new Map(
          pods.map((pod) => [pod, { current: section(`current ${pod}`), desired: section(`desired ${pod}`) }]),
        ),
        filePaths: section('files').split('\n'),
        modifiedFiles: section('modified').split('\n'),
        interrupted: parseInterruptedPods(section('interrupted')),
        certificate: section('certificate'),
        stored: configMap.parse(JSON.parse(section('stored'))).data.ClusterConfiguration,
      };
    },
  };
}
