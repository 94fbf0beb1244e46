// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { packages } from './packages.ts';
export { packagesSettings } from './vars.ts';
