// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { listDrainReasons } from './reasons.ts';
export { drainSettings } from './vars.ts';
