import { findVipInterface, type VipOptions } from '../../roles/keepalived/vip-interface.ts';
import type { Facts } from '../resources/facts/facts.ts';

type Placement =
  | { readonly device: string; readonly prefix: string }
  | { readonly wrong: string; readonly mend: string };

/** @deprecated Internal. */
export function placeOf(facts: Pick<Facts, 'interfaces'>, options: VipOptions): Placement {
  const result = findVipInterface(facts, options);
  return 'wrong' in result ? { wrong: result.wrong, mend: result.fix } : result;
}
