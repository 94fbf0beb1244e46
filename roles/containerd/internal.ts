// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { needsLoginsInConfig, renderConfig } from './config-file.ts';
export { configVersion, containerdRoot, directoriesCanChange, plugins, registryFolder } from './config.ts';
export { renderRegistries } from './hosts-toml.ts';
export { dockerHub, isDockerHubAlias, listEndpoints, resolveRegistries, type Registry, urlAddress, validateRegistries } from './registries.ts';
export { formatToml, mergeTables, readToml, tableWith, tryParseToml, type Table } from './toml.ts';
export { defaultLimits, renderUnit, sliceCgroup } from './unit.ts';
export { conflictingPackages, containerdSettings, containerdVars } from './vars.ts';
