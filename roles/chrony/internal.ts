// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { chronyFiles } from './paths.ts';
export { chronySettings, hasSources, timezoneVar } from './vars.ts';
