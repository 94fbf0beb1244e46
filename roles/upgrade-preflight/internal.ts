// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { checkRemovedApis, deprecatedApisProbe } from './cluster-checks.ts';
export { checkKubelet, hostUpgradeProbe } from './host-checks.ts';
export { checkStoredConfig, storedConfigProbe } from './stored-config.ts';
export { ignoreRemovedApis } from './vars.ts';
