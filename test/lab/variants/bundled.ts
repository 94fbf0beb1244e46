import type { HostEntry } from 'konverge';
import { bundle, hosts } from '../layout.ts';
import { variant } from './variant.ts';

/** Installs everything from the bundle that a worker serves. */
const bundled = (entry: HostEntry): HostEntry => ({
  ...entry,
  vars: { ...entry.vars, mirror: `http://${hosts[bundle.host].address}:${bundle.port}` },
});

export const inventory = variant({ mn01: bundled, mn02: bundled, mn03: bundled, wn01: bundled, wn02: bundled });
