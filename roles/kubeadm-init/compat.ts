// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Role } from '../../lib/index.ts';
import { kubeadmInitVars } from './vars.ts';

/** Publishes the role with `kubeadmInitVars` as its `schema`, which programs extend. Its `input` is what it accepts. */
export const withEarlierSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof kubeadmInitVars, Input> => withDefaults(kubeadmInitVars, role);
