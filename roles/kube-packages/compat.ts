// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { kubePackagesVars } from '../../kube/kubeadm/packages.ts';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Role } from '../../lib/index.ts';

/** Publishes the role with `kubePackagesVars` as its `schema`, which programs extend. Its `input` is what it accepts. */
export const withEarlierSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof kubePackagesVars, Input> => withDefaults(kubePackagesVars, role);

export { /** @deprecated Internal. */ nodePackages } from '../../kube/kubeadm/packages.ts';
