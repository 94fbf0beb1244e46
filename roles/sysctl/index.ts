import { defineRole } from '../../lib/index.ts';
import { sysctlsWithoutLeftoverNote } from '../../lib/internal.ts';
import { beginChange } from './leftovers.ts';
import { loadedModules, modulePackages } from './modules.ts';
import { configureNetworkServices, noCloudSetup } from './network-services.ts';
import { fileNames } from './paths.ts';
import { acceptRouterAdvertisements, advertisementsProbe } from './router-advertisements.ts';
import { protectOtherUses } from './shared-file.ts';
import { findConflictingSysctls, sysctlVars } from './vars.ts';

/** Loads kernel modules and sets sysctls, now and at boot. */
export const sysctl = defineRole({
  name: 'sysctl',
  vars: sysctlVars,
  refuse: findConflictingSysctls,
  async run(context, vars) {
    const { facts, ensure, read } = context;
    const { settings, keepRouterAdvertisements } = vars;

    // With `undoDropped`, `finish` restores the keys that were removed from the vars.
    const change = await beginChange(context, vars);

    const sysctlFile = sysctlsWithoutLeftoverNote(fileNames(vars).settings, settings);
    await ensure(
      vars.assumesNode === true && noCloudSetup,
      await modulePackages(context, vars),
      keepRouterAdvertisements === true && acceptRouterAdvertisements(await read(advertisementsProbe(facts)), settings),
      // net.bridge.* and net.netfilter.* exist only while their modules are loaded.
      loadedModules(vars),
      // All uses of the role without a name share one file.
      vars.name === undefined ? protectOtherUses(sysctlFile, vars) : sysctlFile,
    );

    const hostSettings = await change.finish();
    await configureNetworkServices(context, vars, hostSettings);
  },
});
