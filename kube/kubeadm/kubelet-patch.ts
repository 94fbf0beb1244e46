import { type Script, sh } from '../../lib/index.ts';
import type { ClusterSettings } from './settings.ts';

/** The value for kubeadm's `--patches`. It is on tmpfs, and is rewritten before each kubeadm run that reads it. */
export const patchesDir = '/run/konverge-patches';

/**
 * Writes the host's kubelet fields as a kubeadm patch. `init`, `join` and `upgrade` generate the kubelet's configuration
 * from one cluster-wide document, and apply patches only to the host's copy.
 * @see https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/control-plane-flags/#patches
 */
export function writeKubeletPatch({ kubelet }: Pick<ClusterSettings, 'kubelet'>): Script {
  const createDir = sh`mkdir -p -m 700 ${patchesDir} && rm -f ${patchesDir}/* || exit 1`;
  if (Object.keys(kubelet).length === 0) return createDir;
  return sh`${createDir}
printf %s ${JSON.stringify(kubelet)} >${`${patchesDir}/kubeletconfiguration+merge.json`} || exit 1`;
}
