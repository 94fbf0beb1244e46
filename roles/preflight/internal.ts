// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { checkRegisteredName, readNodeName } from './identity.ts';
export { distributionUnits } from './leftovers.ts';
export { printKubeletCertificate } from './probe.ts';
export { applyIgnore } from './results.ts';
export { preflightSettings } from './vars.ts';
