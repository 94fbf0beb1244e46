// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { corefileEditorProbe } from './name-servers.ts';
export { type CorednsSettings, corednsSettings, nameServerAddress } from './vars.ts';
