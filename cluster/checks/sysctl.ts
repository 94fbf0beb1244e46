import type { Problem } from '../../lib/index.ts';
import { sameSysctl } from '../../lib/internal.ts';
import { findSysctl } from '../kernel-setting.ts';
import { conntrackMax } from '../role-vars/kubeadm.ts';
import { getRequirements, kubeletSysctls } from '../role-vars/requirements.ts';
import { isNode } from '../topology.ts';
import { type ClusterCheck, type ClusterHost, controlPlanesOf } from './cluster-host.ts';

/** No sysctl of the operator's contradicts what a node requires. */
export const sysctl: ClusterCheck = (hosts) => {
  const [controlPlane] = controlPlanesOf(hosts);
  return hosts.filter(isNode).flatMap((host) => [...contradicted(host, controlPlane), ...conntrack(host)]);
};

function contradicted(host: ClusterHost, controlPlane: ClusterHost | undefined): readonly Problem[] {
  const { sysctls } = getRequirements(host, controlPlane);
  const differing = (key: string, value: number, message: string): readonly Problem[] => {
    const set = findSysctl(host.vars, key);
    if (set === undefined || sameSysctl(key, set.value, String(value))) return [];
    return [{ path: ['sysctl', set.name], host: host.name, message, fix: `write ${value}` }];
  };
  const overwritten = Object.entries(kubeletSysctls)
    .filter(([key]) => !sysctls.some((required) => required.key === key))
    .flatMap(([key, value]) => differing(key, value, `the kubelet sets it to ${value} each time it starts`));
  return [
    ...sysctls.flatMap(({ key, value, cause }) => differing(key, value, cause)),
    ...overwritten.map((problem) => ({ ...problem, severity: 'note' as const })),
  ];
}

/** kube-proxy sets it when it starts, whoever has set it before: one of the two must not. */
function conntrack({ name, vars }: ClusterHost): readonly Problem[] {
  const { conntrack: own } = vars.kubeadm.kubeProxy;
  const set = findSysctl(vars, conntrackMax);
  if (set === undefined || typeof own !== 'object' || own === null) return [];
  if (!('maxPerCore' in own) || own['maxPerCore'] === 0) return [];
  return [
    {
      path: ['sysctl', set.name],
      host: name,
      message: 'kube-proxy would set another one: kubeadm.kubeProxy.conntrack.maxPerCore',
      fix: 'leave one of the two out',
    },
  ];
}
