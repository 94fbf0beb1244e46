import type { HostEntry } from 'konverge';
import { variant } from './variant.ts';

/** One control-plane node and one worker, for machines that cannot run five hosts. */
const names = ['mn01', 'wn01'];
// Each Typha replica needs its own node.
const withTwoTyphas = (entry: HostEntry): HostEntry => ({
  ...entry,
  vars: { ...entry.vars, calico: { typhaReplicas: 2 } },
});
const base = variant({ mn01: withTwoTyphas, wn01: withTwoTyphas });

export const inventory = {
  ...base,
  hosts: Object.fromEntries(Object.entries(base.hosts).filter(([name]) => names.includes(name))),
  groups: { controlPlane: ['mn01'], workers: ['wn01'] },
};
