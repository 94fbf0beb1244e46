// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { kubePackagesVars } from '../../kube/kubeadm/packages.ts';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Role } from '../../lib/index.ts';

/** Only sets the role's `schema` to `kubePackagesVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof kubePackagesVars, Input> => withDefaults(kubePackagesVars, role);

export { /** @deprecated Internal. */ nodePackages } from '../../kube/kubeadm/packages.ts';
