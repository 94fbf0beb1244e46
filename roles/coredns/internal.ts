// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { corednsSettings, nameServerAddress, type CorednsSettings } from './vars.ts';
