import { extraModules, needsExtraModules } from '../../kube/host/extra-modules.ts';
import { type AnyResource, absent, type Context, kernelModule } from '../../lib/index.ts';
import { nextKernelModules } from './next-kernel.ts';
import { fileNames } from './paths.ts';
import { modulesToLoad, type SysctlVars } from './vars.ts';

/** Returns the packages of the modules that some distributions leave out of their kernel package, if they are needed. */
export async function modulePackages(context: Context, vars: SysctlVars): Promise<readonly AnyResource[]> {
  const hasExtraModule = modulesToLoad(vars).some((module) => /^(br.netfilter|ip.vs)$/.test(module));
  if (!hasExtraModule || !needsExtraModules(context.facts)) return [];
  return [extraModules(context.facts), ...(await nextKernelModules(context))];
}

/** Loads the modules now and at boot. */
export function loadedModules(vars: SysctlVars): AnyResource {
  const modules = modulesToLoad(vars);
  const persist = fileNames(vars).modules;
  return modules.length > 0 ? kernelModule(modules, { persist }) : absent(`/etc/modules-load.d/${persist}.conf`);
}
