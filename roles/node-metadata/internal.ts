// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { controlPlaneTaint, type DesiredNode, type Taint } from './vars.ts';
