// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { catalogueKeys } from '../../kube/downloads/defaults.ts';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import type { Role } from '../../lib/index.ts';
import { input } from './vars.ts';

export const nerdctlVars = input.omit({ ...catalogueKeys, version: true });

/** Publishes the role with `nerdctlVars` as its `schema`, which programs extend. The vars that it accepts are its `input`. */
export const withEarlierSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof nerdctlVars, Input> => withDefaults(nerdctlVars, role);
