// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { helmSettings } from './vars.ts';
