// What this role keeps for programs that were written for earlier releases.

import { findVipInterface, type VipOptions } from '../../kube/endpoint/vip-interface.ts';
import type { Facts } from '../../lib/index.ts';
import { keepalivedInput, memberList } from './vars.ts';

export const keepalivedVars = keepalivedInput.extend({ members: memberList });

type Placement =
  { readonly device: string; readonly prefix: string } | { readonly wrong: string; readonly mend: string };

/** @deprecated Internal. */
export function placeOf(facts: Pick<Facts, 'interfaces'>, options: VipOptions): Placement {
  const result = findVipInterface(facts, options);
  return 'message' in result ? { wrong: result.message, mend: result.fix } : result;
}

export { /** @deprecated Internal. */ keepalivedPriority } from './vars.ts';
