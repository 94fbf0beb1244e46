import { defineRole } from '../../lib/index.ts';
import { describeOverrides, sysctlsWithoutOverrideNotes } from '../../lib/internal.ts';
import { beginChange, withEarlierSchema } from './compat.ts';
import { loadedModules, modulePackage } from './modules.ts';
import { configureNetworkServices } from './network-services.ts';
import { fileNames } from './paths.ts';
import { advertisementsAccepted, advertisementsProbe } from './router-advertisements.ts';
import { protectOtherUses } from './shared-file.ts';
import { completeVars, findConflictingSysctls, input } from './vars.ts';

const role = defineRole({
  name: 'sysctl',
  vars: input.transform(completeVars),
  refuse: findConflictingSysctls,
  async run(context, vars) {
    const { facts, ensure, read, note } = context;
    const { settings, keepRouterAdvertisements } = vars;
    const change = await beginChange(context, vars);

    const values = sysctlsWithoutOverrideNotes(fileNames(vars).settings, settings);
    await ensure(
      modulePackage(facts, vars),
      keepRouterAdvertisements === true && advertisementsAccepted(await read(advertisementsProbe(facts)), settings),
      // net.bridge.* and net.netfilter.* exist only while their modules are loaded.
      loadedModules(vars),
      vars.name === undefined ? protectOtherUses(values, vars) : values,
    );

    const environment = await change.finish();
    for (const text of describeOverrides(settings, environment)) note(text, { id: 'sysctl-overridden' });

    await configureNetworkServices(context, vars, environment);
  },
});

/** Loads kernel modules and sets sysctls, now and at boot. */
export const sysctl = withEarlierSchema(role);

export { kernelModules, networkManager } from './compat.ts';
export { kernelSettings, sysctlVars } from './vars.ts';
