// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Role } from '../../lib/index.ts';
import { backendList, haproxyInput } from './vars.ts';

export const haproxyVars = haproxyInput.extend({ backends: backendList });

/** Only sets the role's `schema` to `haproxyVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof haproxyVars, Input> => withDefaults(haproxyVars, role);

export {
  /** @deprecated Internal. */ returnToService as backInService,
  /** @deprecated Internal. */ takeOutOfService as outOfService,
} from '../../kube/control-plane/out-of-service.ts';
