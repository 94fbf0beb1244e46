// Keeps systemd-networkd and NetworkManager from changing the pod network.

import { foreignRoutesKept } from '../../kube/network/devices.ts';
import { kubeletConf } from '../../kube/paths.ts';
import { type AnyResource, type Context, file, precondition, refused, service, sh } from '../../lib/index.ts';
import { named, rootFile, serviceWithReload, withQuery } from '../../lib/internal.ts';
import type { SysctlEnvironment } from './overrides.ts';
import { type SysctlVars, unmanagedDevicesFile } from './vars.ts';

/** Refuses to disable the service that gives a cloud server its further addresses and routes, unless the host is a node. */
export const noCloudSetup: AnyResource = precondition('conflicts', 'nm-cloud-setup', {
  probe: withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'cloud-setup',
        sh`if [ -d /etc/NetworkManager/conf.d ] && [ ! -e ${kubeletConf} ] &&
  systemctl is-enabled nm-cloud-setup.service nm-cloud-setup.timer 2>/dev/null | grep -qx enabled; then echo enabled; fi`,
      ),
      parse: (out: Buffer) => out.toString().trim() === 'enabled',
    },
  ),
  refuse: (isEnabled) =>
    isEnabled
      ? refused('role sysctl without a name prepares a Kubernetes node, and would disable nm-cloud-setup', {
          fix: "set name to apply only your settings, or networkManager: 'unmanaged' for a node",
        })
      : undefined,
});

export async function configureNetworkServices(
  { ensure }: Context,
  { interfaces = [], networkManager, keepForeignRoutes }: SysctlVars,
  environment: SysctlEnvironment,
): Promise<void> {
  if (keepForeignRoutes === true && environment.hasNetworkd) await ensure(foreignRoutesKept());

  if (!environment.hasNetworkManager || networkManager === 'leave') return;
  const unmanaged = file(unmanagedDevicesFile, { ...rootFile, content: unmanagedDevices(interfaces) });
  await ensure(
    unmanaged,
    // nm-cloud-setup configures addresses from cloud metadata and overrides the routes of a running CNI plugin.
    service('nm-cloud-setup.timer', { enabled: false, running: false }),
    service('nm-cloud-setup.service', { enabled: false, running: false }),
    // The unit's own reload also rewrites /etc/resolv.conf, which loses the name servers that were added by hand.
    serviceWithReload('NetworkManager', { running: 'any', reloadOn: [unmanaged] }, sh`nmcli general reload conf`),
  );
}

// Interfaces of Calico and other common network plugins: NetworkManager.conf(5). Uses `+=`, because `=` would discard
// the exclusions of the operator or the distribution (10-globally-managed-devices.conf).
const unmanagedDevices = (extra: readonly string[]): string => `[keyfile]
unmanaged-devices+=interface-name:cali*;interface-name:tunl*;interface-name:vxlan.calico;interface-name:vxlan-v6.calico;interface-name:wireguard.cali;interface-name:wg-v6.cali;interface-name:kube-ipvs0;interface-name:nodelocaldns${extra.map((name) => `;interface-name:${name}`).join('')}
`;
