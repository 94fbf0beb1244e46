// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { kubeconfigSettings } from './vars.ts';
