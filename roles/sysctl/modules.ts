import { extraModules, needsExtraModules } from '../../kube/host/extra-modules.ts';
import { type AnyResource, absent, type Facts, kernelModule } from '../../lib/index.ts';
import { fileNames } from './paths.ts';
import { modulesToLoad, type SysctlVars } from './vars.ts';

/** Returns the package of the modules that some distributions leave out of their kernel package, if it is needed. */
export function modulePackage(facts: Facts, vars: SysctlVars): AnyResource | false {
  const hasExtraModule = modulesToLoad(vars).some((module) => /^(br.netfilter|ip.vs)$/.test(module));
  return hasExtraModule && needsExtraModules(facts) && extraModules(facts);
}

/** Loads the modules now and at boot. */
export function loadedModules(vars: SysctlVars): AnyResource {
  const modules = modulesToLoad(vars);
  const persist = fileNames(vars).modules;
  return modules.length > 0 ? kernelModule(modules, { persist }) : absent(`/etc/modules-load.d/${persist}.conf`);
}
