// All uses of the role without a name write the same file, so each one removes the keys of the others.

import { kubeletConf } from '../../kube/paths.ts';
import { refused, sh, type sysctls } from '../../lib/index.ts';
import { fault, findingsOf, listPersistedKeys, refuseFault, sysctlKey, withFindings } from '../../lib/internal.ts';
import { forwarding, type SysctlVars } from './vars.ts';

type Sysctls = ReturnType<typeof sysctls>;

const nameFix = "give this use of the role its own file, as in sysctl({ name: 'tuning', settings })";

/** Protects the forwarding of a node, and a file that has no key in common with the settings. */
export function protectOtherUses(resource: Sysctls, { settings, takeOver }: SysctlVars): Sysctls {
  const keys = new Set(Object.keys(settings).map(sysctlKey));
  return {
    ...resource,
    probe: withFindings(resource.probe, sh`[ ! -e ${kubeletConf} ] || echo node`),
    refuse(state) {
      const persisted = listPersistedKeys(state);
      const removed = persisted.filter((key) => !keys.has(key));
      const refusal = resource.refuse?.(state);
      if (refusal !== undefined || removed.length === 0) return refusal;
      if (removed.includes(forwarding) && findingsOf(state).includes('node')) {
        return refused(`sysctl would remove ${forwarding} from the boot settings of a Kubernetes node`, {
          fix: `${nameFix}, or add the settings to the cluster's var sysctl`,
        });
      }
      if (takeOver === true || keys.size === 0 || removed.length < persisted.length) return undefined;
      return refuseFault(
        fault('role-used-twice', {
          message: `sysctl removes ${removed.join(', ')} from ${resource.id}, which another use of the role wrote`,
          fix: `${nameFix}, or set takeOver: true`,
        }),
      );
    },
  };
}
