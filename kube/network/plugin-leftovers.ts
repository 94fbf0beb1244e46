import { type AnyResource, absent, type HostHandle, lines, type Probe, removal, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { networkdDropIn } from './devices.ts';
import { leftoversAbsent } from './packet-rules.ts';

// What Calico, Cilium, flannel and kube-router leave on a host. The vars may name another plugin by now, so all are removed.

const files = [
  '/etc/cni/net.d/05-cilium.conflist',
  '/etc/cni/net.d/10-flannel.conflist',
  '/etc/cni/net.d/10-kuberouter.conflist',
  '/etc/sysctl.d/99-zzz-override_cilium.conf',
  '/opt/cni/bin/calico',
  '/opt/cni/bin/calico-ipam',
  '/opt/cni/bin/cilium-cni',
  '/opt/cni/bin/flannel',
  networkdDropIn,
];

const calicoState = '/var/lib/calico';

/** host-local keeps its leases under the name of the network: Calico's is k8s-pod-network, and flannel's is cbr0. */
const directories = [
  '/etc/cni/net.d/calico-tls',
  '/run/calico',
  '/run/cilium',
  '/run/flannel',
  '/run/nodeagent',
  '/var/lib/cni/flannel',
  '/var/lib/cni/networks/cbr0',
  '/var/lib/cni/networks/k8s-pod-network',
  '/var/log/calico',
  calicoState,
];

/** The init containers of Calico and Cilium mount the cgroup v2 tree here, also if they do not use eBPF. */
const cgroupMounts = ['/run/calico/cgroup', '/run/cilium/cgroupv2'];

/**
 * Cilium's programs stay attached while their links are pinned or, before kernel 6.6, as tc filters. They would keep
 * translating Service addresses. Cilium uses the routing tables 2004 and 2005, and kube-router the table 77.
 */
const defineHelpers = sh`
interfaces() {
  for path in /sys/class/net/*; do echo "\${path##*/}"; done |
    grep -E '^(cilium_.*|lxc_health|flannel([.]1|-v6[.]1|-wg|-wg-v6)|kube-bridge|kube-dummy-if|tun-[0-9a-f]{11})$'
}
pins() {
  for path in /sys/fs/bpf/calico /sys/fs/bpf/cilium /sys/fs/bpf/tc/globals/cali_* /sys/fs/bpf/tc/globals/cilium_*; do
    [ ! -e "$path" ] || echo "$path"
  done
}
filters() {
  [ -e /sys/class/net/cilium_host ] && command -v tc >/dev/null || return 0
  for path in /sys/class/net/*; do
    for hook in ingress egress; do
      tc filter show dev "\${path##*/}" $hook 2>/dev/null |
        awk -v where="\${path##*/} $hook" '/ cil_/ { for (i = 1; i < NF; i++) if ($i == "pref") print where, $(i + 1) }'
    done
  done
}
routing_rules() {
  tables=
  [ ! -e /sys/class/net/cilium_host ] || tables='2004 2005'
  [ ! -e /sys/class/net/kube-bridge ] || tables="$tables 77"
  for table in $tables; do
    for family in -4 -6; do ip $family rule show table "$table" 2>/dev/null | sed "s/.*/$family $table/"; done
  done
}
is_mounted() { grep -qF " $1 " /proc/self/mounts; }`;

const list = sh`
pins | sed 's/^/bpf /'
filters | sed 's/^/filter /'
routing_rules | sed 's/^/routing-rule /'
interfaces | sed 's/^/interface /'
for path in ${cgroupMounts}; do ! is_mounted "$path" || echo "mount $path"; done`;

// The interfaces go last, because they show whose filters and routing rules these are.
const remove = sh`${removal}
pins | while read -r path; do remove_tree "$path" || exit 1; done || exit 1
filters | while read -r device hook pref; do tc filter delete dev "$device" "$hook" pref "$pref"; done
routing_rules | while read -r family table; do ip "$family" rule delete table "$table"; ip "$family" route flush table "$table" 2>/dev/null; done
for path in ${cgroupMounts}; do while is_mounted "$path"; do umount "$path" || exit 1; done; done
for name in $(interfaces); do [ ! -e "/sys/class/net/$name" ] || ip link delete "$name" || exit 1; done`;

/** Run it before `podNetworkAbsent`, which deletes interfaces in the pod subnet without regard to their plugin. */
export const pluginDevicesAbsent = (): AnyResource =>
  leftoversAbsent('network-plugin', 'devices', {
    list: lines(defineHelpers, list),
    remove: lines(defineHelpers, remove),
    what: 'remove the devices of the network plugin',
  });

export const pluginFilesAbsent = (): readonly AnyResource[] => [
  ...files.map((path) => absent(path)),
  ...directories.map((path) => absent(path, { recursive: true })),
];

/** A plugin brings its own `ipset` and `nft`. Without them on the host, konverge can neither list nor delete what it made. */
const listUnremovable = sh`
has() { command -v "$1" >/dev/null; }
if [ -d ${calicoState} ] || [ -d /run/cilium ]; then has ipset || echo 'its IP sets'; fi
if [ -d ${calicoState} ] || [ -d /run/flannel ]; then has nft || echo 'its nftables tables, if it used that mode'; fi
[ ! -e /sys/class/net/tunl0 ] || [ ! -d ${calicoState} ] || echo 'the interface tunl0'`;

const unremovableProbe: Probe<readonly string[]> = {
  script: named('plugin-unremovable', listUnremovable),
  parse: (out) => out.toString('utf8').split('\n').filter(Boolean),
  assumed: [],
};

/** Names what stays of the plugin until a reboot. Call it before `pluginFilesAbsent`, whose files show which plugin ran. */
export async function noteUnremovable(handle: HostHandle, note: (text: string) => void): Promise<void> {
  const items = await handle.read(unremovableProbe);
  if (items.length > 0) note(`until ${handle.host.name} reboots, the network plugin leaves ${items.join('; ')}`);
}
