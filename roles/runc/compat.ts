// What this role keeps for programs that were written for earlier releases.

import type { ZodType } from 'zod';
import { catalogueKeys } from '../../kube/downloads/defaults.ts';
import { hasReceipt } from '../../kube/downloads/release.ts';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import { artifact, type Role, type Script } from '../../lib/index.ts';
import { input } from './vars.ts';

export const runcVars = input.omit({ ...catalogueKeys, version: true }).extend({ source: artifact });

/** Only sets the role's `schema` to `runcVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(role: Role<Input>): RoleWithDefaults<typeof runcVars, Input> =>
  withDefaults(runcVars, role);

/** Early releases kept no record of runc, but installed it together with containerd. */
export const wasInstalledWithContainerd: Script = hasReceipt('containerd');
