import { type AnyResource, absent, type HostHandle, lines, type Probe, removal, sh } from '../../lib/index.ts';
import { named, shellFile } from '../../lib/internal.ts';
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

const definePluginDevices = shellFile(new URL('./plugin-leftovers.sh', import.meta.url));

/** Run it before `podNetworkAbsent`, which deletes interfaces in the pod subnet without regard to their plugin. */
export const pluginDevicesAbsent = (): AnyResource =>
  leftoversAbsent('network-plugin', 'devices', {
    list: lines(definePluginDevices(), sh`list_plugin_devices`),
    remove: lines(removal, definePluginDevices(), sh`remove_plugin_devices`),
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
