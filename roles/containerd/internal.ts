// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export {
  dockerHub,
  isDockerHubAlias,
  listEndpoints,
  type Registry,
  resolveRegistries,
  urlAddress,
  validateRegistries,
} from '../../kube/containerd/registries.ts';
export { configVersion, containerdRoot, directoriesCanChange, plugins, registryFolder } from './config.ts';
export { needsLoginsInConfig, renderConfig } from './config-file.ts';
export { renderRegistries } from './hosts-toml.ts';
export { formatToml, mergeTables, readToml, type Table, tableWith, tryParseToml } from './toml.ts';
export { defaultLimits, orderedUnitProbe, renderUnit, sliceCgroup } from './unit.ts';
export { conflictingPackages, containerdSettings, containerdVars } from './vars.ts';
