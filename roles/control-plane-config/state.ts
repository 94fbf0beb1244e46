import { z } from 'zod';
import { type Probe, sh } from '../../lib/index.ts';
import { type ApiServer, defineKubectl, type StaticPod, staticPodManifestPath } from '../../lib/kubernetes/internal.ts';

const configMap = z.object({ data: z.object({ ClusterConfiguration: z.string() }) });

/** A manifest as it lies on the host, and as kubeadm would write it there today. */
export interface Manifests {
  readonly have: string;
  /** '' = kubeadm is not there to be asked */
  readonly wished: string;
}

export interface Look {
  readonly pods: ReadonlyMap<StaticPod, Manifests>;
  /** of the API server, as PEM */
  readonly certificate: string;
  /** the ClusterConfiguration that the cluster keeps for hosts that join and for upgrades */
  readonly recorded: string;
}

/**
 * What a control plane runs by, and what kubeadm makes of `config`; undefined = this host is none. `--dry-run` writes to the folder
 * of this script alone.
 */
export function lookAt(pods: readonly StaticPod[], config: string, api: ApiServer): Probe<Look | undefined> {
  const phases = pods.includes('etcd') ? ['etcd local', 'control-plane all'] : ['control-plane all'];
  return {
    script: sh`[ -f ${staticPodManifestPath('kube-apiserver')} ] || exit 0
d=$(mktemp -d) || exit 1
trap 'rm -rf "$d"' EXIT
printf %s ${config} >"$d/config"
if command -v kubeadm >/dev/null; then
  for phase in ${phases}; do
    KUBEADM_INIT_DRYRUN_DIR="$d" kubeadm init phase $phase --dry-run --config "$d/config" >"$d/log" 2>&1 </dev/null ||
      { tail -n 20 "$d/log" >&2; exit 1; }
  done
fi
for pod in ${pods}; do
  printf '\n@@ have %s\n' "$pod"; cat "/etc/kubernetes/manifests/$pod.yaml" 2>/dev/null
  printf '\n@@ wished %s\n' "$pod"; find "$d" -name "$pod.yaml" -exec cat {} +
done
printf '\n@@ certificate\n'; cat /etc/kubernetes/pki/apiserver.crt 2>/dev/null
printf '\n@@ recorded\n'
${defineKubectl(api)}
k get --raw /api/v1/namespaces/kube-system/configmaps/kubeadm-config`,
    parse(out) {
      const text = out.toString('utf8');
      if (text === '') return undefined;
      const parts = new Map(text.split(/^@@ /m).map((part) => [part.split('\n', 1)[0], part.replace(/^.*\n/, '')]));
      const of = (name: string): string => parts.get(name) ?? '';
      return {
        pods: new Map(pods.map((pod) => [pod, { have: of(`have ${pod}`), wished: of(`wished ${pod}`) }])),
        certificate: of('certificate'),
        recorded: configMap.parse(JSON.parse(of('recorded'))).data.ClusterConfiguration,
      };
    },
  };
}
