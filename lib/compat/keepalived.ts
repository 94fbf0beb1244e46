import { findVipInterface } from '../../roles/keepalived/vip-interface.ts';

type Placement =
  | { readonly device: string; readonly prefix: string }
  | { readonly wrong: string; readonly mend: string };

/** @deprecated Internal. */
export function placeOf(...args: Parameters<typeof findVipInterface>): Placement {
  const result = findVipInterface(...args);
  return 'wrong' in result ? { wrong: result.wrong, mend: result.fix } : result;
}
