import { badInput, type HostSet } from '../lib/index.ts';
import type { ClusterVars } from './schema/index.ts';

/** The hosts that kubeadm-leave takes out. @throws BadInput when none is marked */
export function leavingHosts({ hosts }: HostSet<ClusterVars>): { name: string; address: string; groups: string[] }[] {
  if (hosts.length > 0) return hosts.map(({ name, address, groups }) => ({ name, address, groups: [...groups] }));
  throw badInput('no host is leaving', {
    fix: "mark it in hosts.ts, `wn02: { address: …, state: 'leaving' }`, and run again",
  });
}
