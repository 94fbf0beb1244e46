import { localConfig } from '../../kube/endpoint/local-haproxy.ts';
import { memberMarker } from '../../kube/etcd/external/paths.ts';
import { printOfferedModules } from '../../kube/host/extra-modules.ts';
import { platformProbe } from '../../kube/host/platform.ts';
import type { Report } from '../../kube/host/report.ts';
import { printSysctlConf } from '../../kube/host/sysctl-conf.ts';
import { ufwIsActive } from '../../kube/host/ufw.ts';
import { controlPlaneManifests, kubeletConfig, markerDir } from '../../kube/paths.ts';
import { type Facts, kernelModule, lines, type Script, sh } from '../../lib/index.ts';
import { kernelOptions } from './kernel.ts';
import { conflictCheck, distributionUnits } from './leftovers.ts';
import type { Verdict } from './results.ts';
import type { Requirements } from './vars.ts';

// The scripts for a host that has not joined yet. Each prints `KEY VALUE` lines; a missing line never fails a check.

export interface InstallQuery extends Requirements {
  readonly node: boolean;
  /** The directories that konverge writes to. */
  readonly directories: readonly string[];
  /** An address in the service subnet. */
  readonly serviceAddress: string | undefined;
  /** Whether the cluster has IPv6 subnets. */
  readonly ipv6?: boolean;
  /** The interface that has the host's address. */
  readonly device?: string | undefined;
  /** The package with the netfilter modules, if they do not come with the kernel. */
  readonly modulesPackage?: string | undefined;
}

/** Prints which of the cluster's listeners an earlier, interrupted run may have started. */
const ownServices = sh`
for file in ${[kubeletConfig, ...controlPlaneManifests]} ${markerDir}/*.unfinished; do
  [ ! -e "$file" ] || { echo 'own kubeadm'; break; }
done
[ ! -e ${memberMarker} ] || echo 'own etcd'
! grep -qsi konverge /etc/haproxy/haproxy.cfg ${localConfig} || echo 'own haproxy'`;

/** Prints `mount PATH TYPE OPTIONS MOUNT_POINT`. findmnt(8) lists the mount that is on top last. */
const mounts = (directories: readonly string[]): Script => sh`
for path in ${directories}; do
  existing=$path
  while [ ! -d "$existing" ]; do existing=\${existing%/*}; existing=\${existing:-/}; done
  mount=$(findmnt -rno FSTYPE,OPTIONS,TARGET -T "$existing" 2>/dev/null | tail -n 1)
  [ -z "$mount" ] || printf 'mount %s %s\n' "$path" "$mount"
  case $mount in
    'xfs '*) ! xfs_info "\${mount##* }" 2>/dev/null | grep -q ftype=0 || printf 'no-ftype %s\n' "$path" ;;
    'zfs '*) sed 's/^/zfs /' /sys/module/zfs/version 2>/dev/null ;;
  esac
done`;

const etcdEntries = (dataDir: string): Script => sh`
ls -A ${dataDir} 2>/dev/null | sed 's/^/etcd-entry /'`;

const firewall = sh`
command -v firewalld >/dev/null || echo 'firewalld absent'
if ${ufwIsActive}; then echo 'ufw active'; fi`;

/** The checks for every host of the cluster, including those that only run etcd. */
export const hostScript = ({ directories, etcdDataDir, publicPorts }: InstallQuery): Script =>
  lines(
    sh`echo 'new yes'`,
    ownServices,
    mounts(directories),
    ...(etcdDataDir === undefined ? [] : [etcdEntries(etcdDataDir)]),
    ...(publicPorts === undefined ? [] : [firewall]),
  );

/** Looks for the kernel's configuration where kubeadm does (k8s.io/system-validators, getKernelConfigReader). */
const kernelConfig = sh`
release=$(uname -r) config=
for file in /proc/config.gz "/boot/config-$release" "/usr/src/linux-$release/.config" /usr/src/linux/.config \
  "/usr/lib/modules/$release/config" "/usr/lib/ostree-boot/config-$release" "/usr/lib/kernel/config-$release" \
  "/usr/src/linux-headers-$release/.config" "/lib/modules/$release/build/.config"; do
  [ ! -e "$file" ] || { config=$file; break; }
done
if [ "$config" ]; then
  gzip -cdf <"$config" | sed -En ${`s/^CONFIG_(${kernelOptions.join('|')})=[ym]$/option \\1/p`}
else modprobe -nq configs 2>/dev/null || echo 'config absent'; fi`;

const cgroups = sh`
if read -r controllers </sys/fs/cgroup/cgroup.controllers; then echo "cgroup2 $controllers"
elif [ -d /sys/fs/cgroup/systemd ] || [ -d /sys/fs/cgroup/memory ]; then
  controllers=
  while read -r name _ _ enabled; do [ "$enabled" != 1 ] || controllers="$controllers $name"; done </proc/cgroups
  echo "cgroup1$controllers"
fi 2>/dev/null
[ -e /dev/kmsg ] || echo 'kmsg absent'`;

/** The probe of `kernelModule` prints the modules that are not loaded, and `FILE:LINE` for rules that block one. */
const kernelModules = (names: readonly string[]): Script => sh`
read -r locked 2>/dev/null </proc/sys/kernel/modules_disabled
( ${kernelModule(names).probe.script}
) | while IFS= read -r row; do
  case $row in
    *:*) printf 'blocked-module %s\n' "$row" ;;
    *) [ "$locked" != 1 ] && modprobe -nq -- "$row" 2>/dev/null || echo "no-module $row" ;;
  esac
done`;

const offeredModules = (name: string): Script => sh`
modprobe -nq br_netfilter 2>/dev/null || ${printOfferedModules(name)}`;

/** Without `resolvConf`, kubeadm gives the kubelet the file of systemd-resolved if that service is active. */
const resolver = (resolvConf: string | undefined): Script => sh`
file=${resolvConf ?? ''}
[ "$file" ] || ! systemctl is-active --quiet systemd-resolved 2>/dev/null || file=/run/systemd/resolve/resolv.conf
file=\${file:-/etc/resolv.conf}
printf 'resolv-conf %s\n' "$file"
sed -En 's/^nameserver[[:space:]]+([^[:space:]#;]+).*/pod-dns \1/p' "$file" 2>/dev/null
getent hosts localhost >/dev/null || [ $? != 2 ] || echo 'localhost unknown'`;

/** The paths that another installer leaves, and that would run instead of konverge's files or next to them. */
const leftoverPaths = [
  ...['bin/kubeadm', 'bin/kubelet', 'sbin/kubeadm', 'sbin/kubelet'].map((path) => `/usr/local/${path}`),
  '/etc/systemd/system/kubelet.service',
  ...distributionUnits.keys(),
];

const leftovers = sh`
for file in ${leftoverPaths}; do
  [ ! -e "$file" ] || [ "$file" -ef "/usr/bin/\${file##*/}" ] || echo "leftover $file"
done
for file in /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json; do
  [ ! -s "$file" ] || printf 'cni-config %s\n' "\${file##*/}"
done`;

const serviceRoute = (address: string): Script =>
  sh`ip -4 route get ${address} >/dev/null 2>&1 || ! command -v ip >/dev/null || echo "no-route" ${address}`;

/** The additional checks for a future Node. */
export function nodeScript(query: InstallQuery): Script {
  const { modules, resolvConf, serviceAddress, conflictingPackages, ipv6, device, modulesPackage } = query;
  const packages = (): Script => sh`( ${conflictCheck(conflictingPackages).probe.script}
) | sed 's/^/package /'`;
  return lines(
    platformProbe.script,
    kernelConfig,
    cgroups,
    leftovers,
    printSysctlConf,
    ...(modules.length === 0 ? [] : [kernelModules(modules)]),
    ...(modulesPackage === undefined ? [] : [offeredModules(modulesPackage)]),
    // An empty resolvConf tells the kubelet to use no file.
    ...(resolvConf === '' ? [] : [resolver(resolvConf)]),
    ...(serviceAddress === undefined ? [] : [serviceRoute(serviceAddress)]),
    ...(ipv6 === true ? [sh`echo 'begin route'; ip -o -6 route show 2>/dev/null; echo end`] : []),
    ...(device === undefined ? [] : [mtuScript(device)]),
    ...(conflictingPackages.length === 0 ? [] : [packages()]),
  );
}

/** Returns the interface that has this address. */
export const findDevice = ({ interfaces }: Facts, address: string): string | undefined =>
  interfaces.find(({ addresses }) => addresses.some((cidr) => cidr.startsWith(`${address}/`)))?.name;

const mtuScript = (device: string): Script =>
  sh`! read -r mtu 2>/dev/null <${`/sys/class/net/${device}/mtu`} || printf 'mtu %s %s\n' "$mtu" ${device}`;

/**
 * Checks the interface that has the host's address. It is only a note if Calico may choose another interface, or if no
 * traffic leaves the only host.
 */
export function checkMtu(report: Report, requirements: Requirements, hasOtherHosts: boolean): Verdict {
  const { minimumMtu = 0, mayUseOtherInterface = false } = requirements;
  const [mtu, device] = report('mtu')[0]?.split(' ') ?? [];
  if (!(Number(mtu) < minimumMtu)) return { problems: [], notes: [] };
  const message = `${device} has the MTU ${mtu}, but pod traffic needs ${minimumMtu}, so large packets would be lost`;
  const fix = 'lower calico.mtu, or raise the MTU of the interface';
  return hasOtherHosts && !mayUseOtherInterface
    ? { problems: [{ message, fix }], notes: [] }
    : { problems: [], notes: [`${message}; ${fix}`] };
}
