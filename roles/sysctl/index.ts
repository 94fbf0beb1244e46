import { extraModules, needsExtraModules } from '../../kube/host/extra-modules.ts';
import { foreignRoutesKept } from '../../kube/network/devices.ts';
import { absent, defineRole, file, kernelModule, service } from '../../lib/index.ts';
import { describeOverrides, sysctlsWithoutNotes } from '../../lib/internal.ts';
import { sysctlEnvironmentProbe } from './overrides.ts';
import { advertisementsAccepted, advertisementsProbe } from './router-advertisements.ts';
import { findConflictingSysctls, modulesToLoad, sysctlVars } from './vars.ts';

/** Loads kernel modules and sets sysctls, now and at boot. */
export const sysctl = defineRole({
  name: 'sysctl',
  vars: sysctlVars,
  refuse: findConflictingSysctls,
  async run(
    { ensure, facts, read, note },
    { modules, settings, interfaces = [], networkManager, keepRouterAdvertisements, keepForeignRoutes },
  ) {
    // The last file wins (sysctl.d(5)), so sort after 99-sysctl.conf, the distributions' link to /etc/sysctl.conf.
    const name = '99-zz-konverge.conf';
    const names = modulesToLoad({ modules, settings });
    const loaded =
      names.length > 0 ? kernelModule(names, { persist: 'konverge' }) : absent('/etc/modules-load.d/konverge.conf');
    if (needsExtraModules(facts) && names.some((module) => /^(br.netfilter|ip.vs)$/.test(module)))
      await ensure(extraModules(facts));
    if (keepRouterAdvertisements === true)
      await ensure(advertisementsAccepted(await read(advertisementsProbe(facts)), settings));
    // Load modules first: net.bridge.* and net.netfilter.* exist only while their modules are loaded.
    const [, parameters] = await ensure(loaded, sysctlsWithoutNotes(name, settings));
    for (const text of parameters.out?.notSettable ?? []) note(`cannot be set on this host: ${text}`);

    const environment = await read(sysctlEnvironmentProbe(name));
    for (const text of describeOverrides(settings, environment)) note(text);
    if (keepForeignRoutes === true && environment.hasNetworkd) await ensure(foreignRoutesKept());
    if (!environment.hasNetworkManager || networkManager === 'leave') return;
    const unmanaged = file('/etc/NetworkManager/conf.d/90-konverge.conf', { content: unmanagedDevices(interfaces) });
    await ensure(
      unmanaged,
      // nm-cloud-setup configures addresses from cloud metadata and overrides the routes of a running CNI plugin.
      service('nm-cloud-setup.timer', { enabled: false, running: false }),
      service('nm-cloud-setup.service', { enabled: false, running: false }),
      service('NetworkManager', { running: 'any', reloadOn: [unmanaged] }),
    );
  },
});

// Interfaces of Calico and other common network plugins: NetworkManager.conf(5). Uses `+=`, because `=` would discard
// the exclusions of the operator or the distribution (10-globally-managed-devices.conf).
const unmanagedDevices = (extra: readonly string[]): string => `[keyfile]
unmanaged-devices+=interface-name:cali*;interface-name:tunl*;interface-name:vxlan.calico;interface-name:vxlan-v6.calico;interface-name:wireguard.cali;interface-name:wg-v6.cali;interface-name:kube-ipvs0;interface-name:nodelocaldns${extra.map((name) => `;interface-name:${name}`).join('')}
`;

export {
  /** @deprecated Internal. */ kernelModules,
  kernelSettings,
  /** @deprecated Internal. */ networkManager,
  sysctlVars,
} from './vars.ts';
