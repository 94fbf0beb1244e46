// By default, a joining node reads the ConfigMap cluster-info without credentials. Hardened clusters forbid that.

import { type Probe, type Script, sh } from '../../lib/index.ts';
import { named, poll } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { markerDir } from '../paths.ts';

/** Whether the API server refuses that request, for lack of the RoleBinding or because of its authentication settings. */
export function refusesAnonymousProbe({ address, port }: ApiServer): Probe<boolean> {
  const url = `https://${address}:${port}/api/v1/namespaces/kube-public/configmaps/cluster-info`;
  return {
    script: named(
      'anonymous-discovery',
      sh`curl -sk --noproxy '*' --max-time 30 -o /dev/null -w '%{http_code}' ${url} || :`,
    ),
    parse: (out) => ['401', '403'].includes(out.toString('utf8').trim()),
  };
}

export const discoveryBinding = 'kubeadm:bootstrap-signer-clusterinfo';

/** Exists from before `kubeadm upgrade apply` creates the RoleBinding in a cluster that had none, until it is deleted again. */
const marker = `${markerDir}/no-anonymous-discovery`;

/**
 * Wraps a `kubeadm upgrade apply`, which always creates the RoleBinding, so that a cluster without it stays so, even if
 * kubeadm fails. It needs `defineKubectl`, and sets the trap for EXIT.
 */
export const keepAnonymousDiscoveryOff = (upgrade: Script): Script => sh`delete_binding() {
  [ -e ${marker} ] || return 0
  ${poll(sh`k -n kube-public delete rolebinding ${discoveryBinding} --ignore-not-found`, { seconds: 60, every: 2 })} && rm -f ${marker}
}
binding=$(k -n kube-public get rolebinding ${discoveryBinding} --ignore-not-found -o name) || exit 1
[ -n "$binding" ] || { mkdir -p ${markerDir} && : >${marker} && sync ${markerDir}; } || exit 1
trap delete_binding EXIT
${upgrade}
trap - EXIT
delete_binding || exit 1`;
