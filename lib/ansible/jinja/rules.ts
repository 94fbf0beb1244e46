// The rules of the running evaluation. Evaluation is synchronous, so one variable serves all of it.

import type { Rules } from '../version.ts';

let current: Rules = '2.17';

/** Whether results keep their Python types and undefined values pass through filters, as since ansible-core 2.19. */
export const isNative = (): boolean => current === '2.19';

export function withRules<T>(rules: Rules, action: () => T): T {
  const outer = current;
  current = rules;
  try {
    return action();
  } finally {
    current = outer;
  }
}
