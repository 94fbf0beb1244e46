import { badInput } from '../core/errors.ts';
import { warnOfMask } from '../core/secret-mask.ts';
import type { AnyResource, Ensurable } from './contract.ts';

export const isList = (item: Ensurable): item is readonly Ensurable[] => Array.isArray(item);

/** Flattens lists and drops skipped entries. @throws BadInput for a value that is not a resource */
export function listResources(items: readonly Ensurable[]): readonly AnyResource[] {
  return items.flatMap((item) => {
    if (isList(item)) return listResources(item);
    if (!item) return [];
    // Playbooks run without a type check.
    if (typeof item.diff === 'function') {
      const title = `${item.kind} ${item.id}`;
      warnOfMask(`${title}: the name`, title);
      return [item];
    }
    throw badInput(
      `expected a resource, but got ${item instanceof Promise ? 'a promise' : `a different ${typeof item}`}`,
      {
        fix: 'pass the result of a factory such as file(…), or a list of them; run another role with `await use(role(vars))`',
      },
    );
  });
}
