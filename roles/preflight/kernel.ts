import { extraModulesPackage, needsExtraModules, outdatedKernelFix } from '../../kube/host/extra-modules.ts';
import { type Report, reports } from '../../kube/host/report.ts';
import type { Diagnostic, Facts } from '../../lib/index.ts';
import { isAtLeast, problemIf } from '../../lib/internal.ts';
import { kubeadmIgnores, type PreflightVars } from './vars.ts';

// What kubeadm's SystemVerification requires: DefaultSysSpec in k8s.io/system-validators.
const commonOptions = [
  'NAMESPACES',
  'NET_NS',
  'PID_NS',
  'IPC_NS',
  'UTS_NS',
  'CPUSETS',
  'MEMCG',
  'INET',
  'EXT4_FS',
  'PROC_FS',
  'NETFILTER_XT_TARGET_REDIRECT',
  'NETFILTER_XT_MATCH_COMMENT',
  'FAIR_GROUP_SCHED',
  'CGROUPS',
  'CGROUP_PIDS',
  'CGROUP_SCHED',
];
const cgroupRequirements = {
  cgroup1: {
    options: ['CGROUP_CPUACCT', 'CGROUP_DEVICE', 'CGROUP_FREEZER'],
    controllers: ['cpu', 'cpuacct', 'cpuset', 'devices', 'freezer', 'memory', 'pids'],
  },
  cgroup2: { options: ['CGROUP_BPF'], controllers: ['cpu', 'cpuset', 'memory', 'pids'] },
} as const;
const redirectAlias = 'IP_NF_TARGET_REDIRECT';

/** The options that the probe looks for in the kernel's configuration. */
export const kernelOptions: readonly string[] = [
  ...commonOptions,
  ...Object.values(cgroupRequirements).flatMap(({ options }) => options),
  redirectAlias,
];

const verification = 'SystemVerification';
const ignoreVerification = `add ${verification} to kubeadm.ignorePreflightErrors`;
const cgroupVersion = (report: Report) => (reports(report, 'cgroup1') ? 'cgroup1' : 'cgroup2');

export const getRelease = (kernel: string): string => kernel.replace(/[^\d.].*/, '');

/** Checks the kernel for kube-proxy and the network plugin. */
export function checkNetworkKernel(
  { kernel }: Pick<Facts, 'kernel'>,
  { requirements }: PreflightVars,
): readonly Diagnostic[] {
  const { kubeProxyMode, pluginKernel = '0' } = requirements;
  return [
    ...problemIf(kubeProxyMode === 'nftables' && !isAtLeast(getRelease(kernel), '5.13'), {
      message: `kube-proxy's nftables mode needs kernel 5.13, but the host has ${kernel}`,
      fix: 'boot a later kernel, or set kubeadm.kubeProxy.mode to iptables',
    }),
    ...problemIf(!isAtLeast(getRelease(kernel), pluginKernel), {
      message: `the network plugin needs kernel ${pluginKernel}, but the host has ${kernel}`,
      fix: 'boot a later kernel, or choose another network.plugin',
    }),
  ];
}

export function checkKernel({ kernel }: Facts, report: Report, vars: PreflightVars): readonly Diagnostic[] {
  const release = getRelease(kernel);
  const isVerified = !kubeadmIgnores(vars, verification);
  const enabled = report('option').map((name) => (name === redirectAlias ? 'NETFILTER_XT_TARGET_REDIRECT' : name));
  const required = [...commonOptions, ...cgroupRequirements[cgroupVersion(report)].options];
  const missing = enabled.length === 0 ? [] : required.filter((name) => !enabled.includes(name));
  // cgroup v2 has had a freezer since 5.2.
  const oldest = reports(report, 'cgroup2') ? '5.2' : isAtLeast(vars.version ?? '0', '1.32') ? '4.19' : '3.10';
  return [
    ...problemIf(isVerified && !isAtLeast(release, oldest), {
      message: `kernel ${kernel} is too old: kubeadm needs ${oldest} on this host`,
      fix: "boot the distribution's current kernel",
    }),
    ...checkNetworkKernel({ kernel }, vars),
    ...problemIf(isVerified && missing.length > 0, {
      message: `the kernel is built without ${missing.map((name) => `CONFIG_${name}`).join(', ')}`,
      fix: `boot the distribution's standard kernel; if the cluster does not need these options, ${ignoreVerification}`,
    }),
    ...problemIf(isVerified && reports(report, 'config'), {
      message: `kubeadm cannot verify kernel ${kernel}, because neither /boot nor /proc has its configuration`,
      fix: `reboot if the running kernel was uninstalled; in a container, ${ignoreVerification}`,
    }),
    ...problemIf(reports(report, 'kmsg'), {
      message: 'the kubelet needs /dev/kmsg, which is missing',
      fix: 'pass /dev/kmsg into the container',
    }),
  ];
}

export function checkCgroups(report: Report, vars: PreflightVars): readonly Diagnostic[] {
  const version = cgroupVersion(report);
  const available = report(version)[0]?.split(' ');
  if (available === undefined) return [];
  const isVerified = !kubeadmIgnores(vars, verification);
  // The kubelet itself cannot start without the memory controller.
  const required = isVerified ? cgroupRequirements[version].controllers : ['memory'];
  const missing = required.filter((name) => !available.includes(name));
  const isDeprecated = version === 'cgroup1' && isAtLeast(vars.version ?? '0', '1.35');
  const kubeletFails = version === 'cgroup1' && (vars.requirements.failCgroupV1 ?? isDeprecated);
  return [
    ...problemIf(kubeletFails || (isDeprecated && isVerified), {
      message: `the host uses cgroup v1, which ${kubeletFails ? 'the kubelet' : 'kubeadm'} rejects`,
      fix: `boot with systemd.unified_cgroup_hierarchy=1; to stay on v1, set kubeadm.kubelet.failCgroupV1 to false and, from 1.35, ${ignoreVerification}`,
    }),
    ...problemIf(missing.length > 0, {
      message: `cgroup controllers are missing: ${missing.join(', ')}`,
      fix: 'remove cgroup_disable from the kernel command line; on a Raspberry Pi, add cgroup_enable=memory; in a container, delegate the controllers',
    }),
  ];
}

export function checkModules(facts: Facts, report: Report): readonly Diagnostic[] {
  // On these systems, role sysctl installs the modules.
  const missing = needsExtraModules(facts) ? [] : report('no-module');
  const extra = extraModulesPackage(facts.kernel);
  // Without any version, the host's repositories have yet to be set up.
  const offered = report('extra-modules');
  return [
    ...problemIf(reports(report, 'no-module') && offered.length > 0 && !offered.includes(extra?.version ?? ''), {
      message: `no repository has ${extra?.name} for kernel ${facts.kernel}`,
      fix: outdatedKernelFix,
    }),
    ...problemIf(missing.length > 0, {
      message: `kernel ${facts.kernel} cannot load the modules ${missing.join(', ')}`,
      fix: 'reboot if the kernel was upgraded or kernel.modules_disabled is set, or install its module package; in a container, load them on the container host',
    }),
    ...report('blocked-module').map((rule) => ({
      message: `a modprobe rule blocks a required kernel module: ${rule}`,
      fix: 'remove that line; hardening guides often add it, but containers need the module',
    })),
  ];
}
