import { fault, inFaultScope, reportFault } from '../core/faults.ts';
import type { HostView } from '../inventory/types.ts';

interface OwningStep {
  readonly role: string;
  readonly owns?: Readonly<Record<string, string>>;
}

/** Reports each file that two steps on one host own with different contents. */
export function reportSharedFiles(
  plays: readonly { stepsOn(host: HostView): readonly OwningStep[] }[],
  hosts: readonly HostView[],
): void {
  for (const host of hosts) {
    const owners = new Map<string, { readonly role: string; readonly digest: string }>();
    for (const { role, owns = {} } of plays.flatMap((play) => play.stepsOn(host))) {
      for (const [path, digest] of Object.entries(owns)) {
        const earlier = owners.get(path);
        owners.set(path, { role, digest });
        if (earlier === undefined || earlier.digest === digest) continue;
        const steps = earlier.role === role ? `two uses of role ${role}` : `the roles ${earlier.role} and ${role}`;
        const erased = fault('role-used-twice', {
          message: `${steps} write different contents to ${path} on one host, so the second erases the first`,
          fix: 'combine their vars in one step, or give each its own name if the role has that var',
        });
        inFaultScope({ host: host.name }, () => reportFault(erased));
      }
    }
  }
}
