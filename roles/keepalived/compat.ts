// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { findVipInterface, type VipOptions } from '../../kube/endpoint/vip-interface.ts';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Facts, Role } from '../../lib/index.ts';
import { keepalivedInput, memberList } from './vars.ts';

export const keepalivedVars = keepalivedInput.extend({ members: memberList });

/** Only sets the role's `schema` to `keepalivedVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof keepalivedVars, Input> => withDefaults(keepalivedVars, role);

type Placement =
  | { readonly device: string; readonly prefix: string }
  | { readonly wrong: string; readonly mend: string };

/** @deprecated Internal. */
export function placeOf(facts: Pick<Facts, 'interfaces'>, options: VipOptions): Placement {
  const result = findVipInterface(facts, options);
  return 'message' in result ? { wrong: result.message, mend: result.fix } : result;
}

export { /** @deprecated Internal. */ keepalivedPriority } from './vars.ts';
