// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { generatedCa, keyProbe } from './certificates.ts';
export { memberStateProbe } from './decide-member.ts';
export { memberFlags } from './flags.ts';
export { startMember } from './run-member.ts';
