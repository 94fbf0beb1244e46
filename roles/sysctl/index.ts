import { extraModules, needsExtraModules } from '../../kube/host/extra-modules.ts';
import { foreignRoutesKept } from '../../kube/network/devices.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { absent, type Context, defineRole, file, kernelModule, service } from '../../lib/index.ts';
import { describeOverrides, outUnlessLost, sysctlKey, sysctlsWithoutNotes } from '../../lib/internal.ts';
import { withEarlierValues } from './dropped.ts';
import { sysctlEnvironmentProbe } from './overrides.ts';
import { advertisementsAccepted, advertisementsProbe } from './router-advertisements.ts';
import { protectOtherUses } from './shared-file.ts';
import {
  completeVars,
  findConflictingSysctls,
  input,
  modulesToLoad,
  type SysctlVars,
  sysctlVars,
  unmanagedDevicesFile,
} from './vars.ts';

const role = defineRole({
  name: 'sysctl',
  vars: input.transform(completeVars),
  refuse: findConflictingSysctls,
  async run(context, vars) {
    const { ensure, read, note } = context;
    const { settings, interfaces = [], networkManager, keepForeignRoutes } = vars;
    const persist = vars.name === undefined ? 'konverge' : `konverge-${vars.name}`;
    // The last file wins (sysctl.d(5)), so sort after 99-sysctl.conf, the distributions' link to /etc/sysctl.conf.
    // The file without a name, which has the settings of a node, sorts after those with one.
    const name = `99-zz-${persist}.conf`;
    const write = (): Promise<void> => configureKernel(context, vars, persist, name);
    if (vars.undoDropped === undefined) await write();
    const pending = read(sysctlEnvironmentProbe(name));
    if (vars.undoDropped !== undefined) {
      const keys = Object.keys(settings).map(sysctlKey);
      const own = { name: `sysctl-${persist}`, path: `/etc/sysctl.d/${name}`, keys, environment: pending };
      await withEarlierValues(context, own, write);
    }

    const environment = await pending;
    for (const text of describeOverrides(settings, environment)) note(text, { id: 'sysctl-overridden' });
    if (keepForeignRoutes === true && environment.hasNetworkd) await ensure(foreignRoutesKept());
    if (!environment.hasNetworkManager || networkManager === 'leave') return;
    const unmanaged = file(unmanagedDevicesFile, { content: unmanagedDevices(interfaces) });
    await ensure(
      unmanaged,
      // nm-cloud-setup configures addresses from cloud metadata and overrides the routes of a running CNI plugin.
      service('nm-cloud-setup.timer', { enabled: false, running: false }),
      service('nm-cloud-setup.service', { enabled: false, running: false }),
      service('NetworkManager', { running: 'any', reloadOn: [unmanaged] }),
    );
  },
});

async function configureKernel(
  { ensure, facts, read, note }: Context,
  vars: SysctlVars,
  persist: string,
  name: string,
): Promise<void> {
  const { settings, keepRouterAdvertisements } = vars;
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
  for (const text of outUnlessLost(parameters)?.notSettable ?? [])
    note(`cannot be set on this host: ${text}`, { id: 'sysctl-not-set' });
}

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
