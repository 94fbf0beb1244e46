import type { HostEntry } from 'konverge';
import { kubernetes } from '../layout.ts';
import { newestVersions } from '../releases.ts';
import { variant } from './variant.ts';

/** Leaves the container runtime's versions to their defaults, which differ from the lab's builds. */
const { calico, cniPlugins } = newestVersions();
const unpinned = (entry: HostEntry): HostEntry => ({
  ...entry,
  vars: { ...entry.vars, versions: { kubernetes: kubernetes.default, calico, cniPlugins } },
});

export const inventory = variant({ mn01: unpinned, mn02: unpinned, mn03: unpinned, wn01: unpinned, wn02: unpinned });
