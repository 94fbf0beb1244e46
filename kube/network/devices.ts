import { type AnyResource, file } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';

/** Whether a network plugin or a container runtime created this interface. */
export const isClusterDevice = (name: string): boolean =>
  /^(cali|tunl|vxlan|wireguard|wg-v6|flannel|cni|cilium|lxc|kube-ipvs|kube-bridge|kube-dummy-if|tun-[0-9a-f]{11}$|veth|nodelocaldns)/.test(
    name,
  );

export const networkdDropIn = '/etc/systemd/networkd.conf.d/90-konverge.conf';

/**
 * By default, systemd-networkd deletes the routes and rules of the network plugin when it starts: networkd.conf(5). It
 * reads this file first, so it needs no restart.
 */
export const foreignRoutesKept = (): AnyResource =>
  file(networkdDropIn, {
    ...rootFile,
    content: '[Network]\nManageForeignRoutes=no\nManageForeignRoutingPolicyRules=no\n',
  });
