import type { VarsOf } from 'konverge';
import type { inventory } from './hosts.ts';

// Tells the compiler which vars every host has, for chained calls such as role.for(…).when(…).
declare module 'konverge' {
  interface Register {
    vars: VarsOf<typeof inventory>;
  }
}
