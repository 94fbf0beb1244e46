// Compares the pod and Service subnets with those of the running cluster, before any role acts on the new values.

import { type Diagnostic, type Script, sh } from '../../lib/index.ts';
import { isDualStack, problemIf } from '../../lib/internal.ts';
import { type Report, reports } from '../host/report.ts';
import { initMarker, resetMarker } from '../paths.ts';

type Subnets = Readonly<Record<'podSubnet' | 'serviceSubnet', string>>;

/**
 * Prints the subnets on a control-plane node, and whether the kubelet has two addresses, without starting a process. An
 * unfinished init or reset is started over.
 */
export const subnetsScript: Script = sh`
if [ ! -e ${initMarker} ] && [ ! -e ${resetMarker} ]; then
  while read -r _ flag; do
    case $flag in
      --cluster-cidr=*) printf 'podSubnet %s\n' "\${flag#*=}" ;;
      --service-cluster-ip-range=*) printf 'serviceSubnet %s\n' "\${flag#*=}"; break ;;
    esac
  done 2>/dev/null </etc/kubernetes/manifests/kube-controller-manager.yaml
  flags=; read -r flags 2>/dev/null </var/lib/kubelet/kubeadm-flags.env
  case $flags in *--node-ip=*) flags=\${flags#*--node-ip=}; case \${flags%% *} in *,*) echo 'dual-stack yes' ;; esac ;; esac
fi`;

const fixedFamilies =
  'a cluster cannot change between single stack and dual stack, because the pod ranges of its Nodes are immutable';

export function checkSubnetsUnchanged(report: Report, vars: Subnets): readonly Diagnostic[] {
  const changes = (['podSubnet', 'serviceSubnet'] as const).flatMap((key) => {
    const [from, to] = [report(key)[0], vars[key]];
    return from === undefined || from === to ? [] : [{ key, from, to }];
  });
  if (changes.length === 0) {
    // A worker does not know the subnets, but its firewall would close to IPv6.
    return problemIf(reports(report, 'dual-stack') && !isDualStack(vars.podSubnet), {
      message: `${fixedFamilies}: this Node has an IPv6 address, but cluster.podSubnet has no IPv6 network`,
      fix: 'restore the IPv6 networks in cluster.podSubnet and cluster.serviceSubnet',
    });
  }
  const changesFamilies = changes.some(({ from, to }) => isDualStack(from) !== isDualStack(to));
  const reason = changesFamilies ? fixedFamilies : 'the vars change immutable cluster settings';
  return [
    {
      message: `${reason}: ${changes.map(({ key, from, to }) => `cluster.${key} would change from ${from} to ${to}`).join('; ')}`,
      fix: `set ${changes.map(({ key, from }) => `cluster.${key}: ${from}`).join(' and ')}, or build a new cluster and move the workloads to it`,
    },
  ];
}
