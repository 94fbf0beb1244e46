import { findVipInterface, type VipOptions } from '../../kube/endpoint/vip-interface.ts';
import type { Facts } from '../../lib/index.ts';

type Placement =
  | { readonly device: string; readonly prefix: string }
  | { readonly wrong: string; readonly mend: string };

/** @deprecated Internal. */
export function placeOf(facts: Pick<Facts, 'interfaces'>, options: VipOptions): Placement {
  const result = findVipInterface(facts, options);
  return 'message' in result ? { wrong: result.message, mend: result.fix } : result;
}
