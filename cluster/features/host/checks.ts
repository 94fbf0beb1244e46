import { kubeletSysctls } from '../../../kube/host/kubelet-sysctls.ts';
import type { Problem } from '../../../lib/index.ts';
import { getAtPath, getOwn, sameSysctl, sysctlKey } from '../../../lib/internal.ts';
import type { ClusterCheck } from '../../core/feature.ts';
import { at, error, note } from '../../core/problems.ts';
import { between, each, matching, type Rules, satisfying } from '../../core/rules.ts';
import { conntrackMax, findSysctl, usesKubeProxy } from '../../core/settings.ts';
import { type ClusterHost, isNode, listControlPlanes } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { buildKubeProxyConfig } from '../kubeadm/index.ts';
import { getRequirements } from './requirements.ts';

/** Checks that no configured sysctl contradicts what a node requires. */
export const checkSysctls: ClusterCheck = (hosts) => {
  const [controlPlane] = listControlPlanes(hosts);
  return hosts
    .filter(isNode)
    .flatMap((host) => [...checkRequiredSysctls(host, controlPlane), ...checkConntrack(host, controlPlane ?? host)]);
};

function checkRequiredSysctls(host: ClusterHost, controlPlane: ClusterHost | undefined): readonly Problem[] {
  const { sysctls } = getRequirements(host, controlPlane);
  const checkValue = (key: string, value: number, message: string): readonly Problem[] => {
    const configured = findSysctl(host.vars, key);
    if (configured === undefined || sameSysctl(key, configured.value, String(value))) return [];
    return [{ path: ['sysctl', configured.name], host: host.name, message, fix: `set it to ${value}` }];
  };
  const overwritten = Object.entries(kubeletSysctls)
    .filter(([key]) => !sysctls.some((required) => required.key === key))
    .flatMap(([key, value]) => checkValue(key, value, `the kubelet sets it to ${value} each time it starts`));
  return [
    ...sysctls.flatMap(({ key, value, cause }) => checkValue(key, value, cause)),
    ...overwritten.map((problem) => ({ ...problem, severity: 'note' as const })),
  ];
}

/** kube-proxy overwrites nf_conntrack_max when it starts, so only one of the two settings may be used. */
function checkConntrack({ name, vars }: ClusterHost, controlPlane: ClusterHost): readonly Problem[] {
  const configured = findSysctl(vars, conntrackMax);
  if (configured === undefined) return [];
  if (!usesKubeProxy(controlPlane.vars)) return [];
  const maxPerCore = getAtPath(buildKubeProxyConfig(controlPlane.vars), ['conntrack', 'maxPerCore']);
  if (maxPerCore === 0) return [];
  const where = { path: ['sysctl', configured.name], host: name };
  if (maxPerCore === undefined) {
    const fix = 'set it on the control-plane nodes too, or set kubeadm.kubeProxy.conntrack.maxPerCore: 0';
    return [{ ...where, message: 'kube-proxy overwrites it when it starts', fix, severity: 'note' }];
  }
  const message = 'conflicts with kubeadm.kubeProxy.conntrack.maxPerCore, from which kube-proxy sets it';
  return [{ ...where, message, fix: 'remove one of the two' }];
}

/** The directories of /proc/sys, including those of common modules. */
const knownTree = /^(?:abi|crypto|debug|dev|fs|fscache|kernel|net|sunrpc|user|vm|xen)\./;

// https://docs.kernel.org/admin-guide/sysctl/ and https://docs.kernel.org/networking/ip-sysctl.html
const sysctlRules: Rules = {
  'net.ipv4.ip_local_port_range': satisfying(
    (text) => {
      const [, low, high] = /^(\d+)\s+(\d+)$/.exec(text) ?? [];
      return Number(low) >= 1 && Number(low) <= Number(high) && Number(high) <= 65_535;
    },
    'a range of ports',
    "write the first and last port with a space, such as '32768 60999'",
  ),
  'net.ipv4.ip_local_reserved_ports': matching(
    /^\d+(?:-\d+)?(?:,\d+(?:-\d+)?)*$/,
    'a list of ports',
    "write ports and ranges with commas, such as '8080,30000-32767'",
  ),
  ...each(
    'net.ipv4.tcp_rmem net.ipv4.tcp_wmem net.ipv4.tcp_mem net.ipv4.udp_mem',
    matching(
      /^\d+(?:\s+\d+){0,2}$/,
      'a list of up to three numbers',
      "separate them with spaces: '4096 87380 16777216'",
    ),
  ),
  'vm.swappiness': between(0, 200),
  'vm.overcommit_memory': between(0, 2),
  ...each('vm.dirty_ratio vm.dirty_background_ratio', between(0, 100)),
  'kernel.pid_max': between(301, 4_194_304),
  'net.ipv4.tcp_tw_recycle': () => note('was removed in Linux 4.12', 'remove it'),
};

function checkSysctlValue(key: string, text: string): Problem | undefined {
  if (!knownTree.test(key)) {
    return note('is not in a directory that /proc/sys usually has', 'write the full name, such as vm.max_map_count');
  }
  if (/^(?:net|vm|fs)\./.test(key) && /^(?:true|false|yes|no|on|off|\d+(?:\.\d+|[kmg]i?b?))$/i.test(text)) {
    return error(`the kernel does not accept '${text}'`, 'write an integer without a unit; 1 and 0 for a switch');
  }
  return getOwn(sysctlRules, key)?.(text);
}

/** Checks the sysctls against the kernel's syntax and limits. */
export const checkSysctlValues = ({ sysctl }: ClusterVars): readonly Problem[] =>
  Object.entries(sysctl).flatMap(([name, value]) =>
    at(['sysctl', name], checkSysctlValue(sysctlKey(name), String(value))),
  );
