import { type Diagnostic, type Probe, quote, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { staticPods } from '../control-plane/static-pod.ts';
import { controlPlaneManifests, manifestsDir } from '../paths.ts';

/** Finds files such as kube-apiserver.yaml.bak. The kubelet reads them too, and runs only one pod of each name. */
export const duplicateManifestsProbe: Probe<readonly Diagnostic[]> = {
  script: named(
    'duplicate-manifests',
    sh`for path in ${manifestsDir}/*; do
  case ${` ${controlPlaneManifests.join(' ')} `} in *" $path "*) continue ;; esac
  [ ! -f "$path" ] || grep -lE ${`^  name: (${staticPods.join('|')})$`} "$path" || :
done`,
  ),
  parse: (out) =>
    (out.toString('utf8').match(/.+/g) ?? []).map((path) => ({
      message: `${path} is a second manifest of a control-plane pod, which the kubelet may run instead of kubeadm's`,
      fix: `run \`mv ${quote(path)} /root/ && systemctl restart kubelet\` on the node`,
    })),
};
