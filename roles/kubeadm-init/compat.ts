// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Role } from '../../lib/index.ts';
import { kubeadmInitVars } from './vars.ts';

/** Only sets the role's `schema` to `kubeadmInitVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof kubeadmInitVars, Input> => withDefaults(kubeadmInitVars, role);
