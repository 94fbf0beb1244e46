// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { defaultPriority, keepalivedPriority, keepalivedSettings } from './vars.ts';
