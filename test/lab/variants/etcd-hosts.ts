import type { HostEntry } from 'konverge';
import { variant } from './variant.ts';

/** External etcd on one control-plane node and two dedicated hosts. The cluster has three nodes. */
export const topology = { controlPlane: ['mn01', 'mn02'], workers: ['wn01'], etcd: ['mn02', 'mn03', 'wn02'] } as const;

const withExternalEtcd = (entry: HostEntry): HostEntry => ({
  ...entry,
  vars: { ...entry.vars, cluster: { etcd: 'external' } },
});

const base = variant({
  mn01: withExternalEtcd,
  mn02: withExternalEtcd,
  mn03: withExternalEtcd,
  wn01: withExternalEtcd,
  wn02: withExternalEtcd,
});

export const inventory = {
  ...base,
  groups: { controlPlane: [...topology.controlPlane], workers: [...topology.workers], etcd: [...topology.etcd] },
};
