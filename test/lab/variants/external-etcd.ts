import type { HostEntry } from 'konverge';
import { groups } from '../layout.ts';
import { variant } from './variant.ts';

/** External etcd, as a systemd service on the three control-plane nodes. */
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

export const inventory = { ...base, groups: { ...base.groups, etcd: [...groups.controlPlane] } };
