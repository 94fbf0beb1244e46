import { includesTcpPort } from '../../lib/kubernetes/internal.ts';
import type { Complaint } from './complaint.ts';
import type { PreflightVars } from './machine.ts';
import type { Listener } from './probe.ts';

/** The kernel keeps 15 characters of a process's name: `kube-controller`. */
const nameLimit = 15;

/** Ports that the cluster needs and something else has. */
export function portComplaints(listeners: readonly Listener[], vars: PreflightVars): readonly Complaint[] {
  // Services are published without a socket: who listens on a NodePort is in nobody's way until one wants it.
  const single = vars.ports.filter(({ what }) => !what.includes('-'));
  return single.flatMap((needed) => {
    const { owner } = needed;
    if (owner === undefined) return [];
    const taken = listeners.filter((each) => each.protocol === 'tcp' && includesTcpPort(needed, each.port));
    const others = taken.flatMap(({ owners }) => owners).filter((name) => name !== owner.slice(0, nameLimit));
    if (others.length === 0) return [];
    const names = [...new Set(others)].join(', ');
    return [
      {
        what: `port ${needed.what.split('/')[0]} is held by ${names}, ${owner} needs it`,
        fix: `stop ${names} or move it to another port`,
      },
    ];
  });
}
