// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { catalogueKeys } from '../../kube/downloads/defaults.ts';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Role } from '../../lib/index.ts';
import { input } from './vars.ts';

export const nerdctlVars = input.omit({ ...catalogueKeys, version: true });

/** Only sets the role's `schema` to `nerdctlVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof nerdctlVars, Input> => withDefaults(nerdctlVars, role);
