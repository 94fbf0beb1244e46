// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Context, Role } from '../../lib/index.ts';
import { recordEarlierValues, restoreRemovedKeys } from './leftovers.ts';
import { type SysctlEnvironment, sysctlEnvironmentProbe } from './overrides.ts';
import { fileNames } from './paths.ts';
import { type SysctlVars, sysctlVars } from './vars.ts';

/** Only sets the role's `schema` to `sysctlVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof sysctlVars, Input> => withDefaults(sysctlVars, role);

interface Change {
  /** Goes after the settings have been written. Returns what else on the host affects them. */
  finish(): Promise<SysctlEnvironment>;
}

/**
 * Goes before the settings are written. With `undoDropped`, it records the kernel's values, and `finish` restores the
 * keys that were removed from the vars. Without it, those keep their values until the next boot.
 */
export async function beginChange(context: Context, vars: SysctlVars): Promise<Change> {
  if (vars.undoDropped === undefined)
    return { finish: () => context.read(sysctlEnvironmentProbe(fileNames(vars).settings)) };

  const earlier = await recordEarlierValues(context, vars);
  return {
    async finish() {
      await restoreRemovedKeys(context, vars, earlier);
      return earlier.environment;
    },
  };
}

export {
  /** @deprecated Internal. */ kernelModules,
  /** @deprecated Internal. */ networkManager,
} from './vars.ts';
