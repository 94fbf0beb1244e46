import { extraModules, needsExtraModules } from '../../kube/host/extra-modules.ts';
import { foreignRoutesKept } from '../../kube/network/devices.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { absent, defineRole, file, kernelModule, service } from '../../lib/index.ts';
import { describeOverrides, sysctlsWithoutNotes } from '../../lib/internal.ts';
import { sysctlEnvironmentProbe } from './overrides.ts';
import { advertisementsAccepted, advertisementsProbe } from './router-advertisements.ts';
import { protectOtherUses } from './shared-file.ts';
import { completeVars, findConflictingSysctls, input, modulesToLoad, sysctlVars } from './vars.ts';

const role = defineRole({
  name: 'sysctl',
  vars: input.transform(completeVars),
  refuse: findConflictingSysctls,
  async run({ ensure, facts, read, note }, vars) {
    const { settings, interfaces = [], networkManager, keepRouterAdvertisements, keepForeignRoutes } = vars;
    const persist = vars.name === undefined ? 'konverge' : `konverge-${vars.name}`;
    // The last file wins (sysctl.d(5)), so sort after 99-sysctl.conf, the distributions' link to /etc/sysctl.conf.
    // The file without a name, which has the settings of a node, sorts after those with one.
    const name = `99-zz-${persist}.conf`;
    const values = sysctlsWithoutNotes(name, settings);
    const modules = modulesToLoad(vars);
    const hasExtraModule = modules.some((module) => /^(br.netfilter|ip.vs)$/.test(module));
    const preparation = [
      hasExtraModule && needsExtraModules(facts) && extraModules(facts),
      keepRouterAdvertisements === true && advertisementsAccepted(await read(advertisementsProbe(facts)), settings),
      // net.bridge.* and net.netfilter.* exist only while their modules are loaded.
      modules.length > 0 ? kernelModule(modules, { persist }) : absent(`/etc/modules-load.d/${persist}.conf`),
    ];
    const [, parameters] = await ensure(preparation, vars.name === undefined ? protectOtherUses(values, vars) : values);
    for (const text of parameters.out?.notSettable ?? [])
      note(`cannot be set on this host: ${text}`, { id: 'sysctl-not-set' });

    const environment = await read(sysctlEnvironmentProbe(name));
    for (const text of describeOverrides(settings, environment)) note(text, { id: 'sysctl-overridden' });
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

/** Loads kernel modules and sets sysctls, now and at boot. */
export const sysctl = withDefaults(sysctlVars, role);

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
