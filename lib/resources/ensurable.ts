import { badInput } from '../core/errors.ts';
import { warnOfMask } from '../core/secret-mask.ts';
import type { AnyResource, Ensurable } from './contract.ts';

export const isList = (item: Ensurable): item is readonly Ensurable[] => Array.isArray(item);

/** Flattens lists and drops skipped entries. @throws BadInput for a value that is not a resource */
export function listResources(items: readonly Ensurable[]): readonly AnyResource[] {
  const resources: AnyResource[] = [];
  const add = (item: Ensurable): void => {
    if (isList(item)) item.forEach(add);
    else if (item) resources.push(validateResource(item));
  };
  items.forEach(add);
  return resources;
}

/** Playbooks run without a type check. */
function validateResource(item: AnyResource): AnyResource {
  if (typeof item.diff !== 'function')
    throw badInput(
      `expected a resource, but got ${item instanceof Promise ? 'a promise' : `a different ${typeof item}`}`,
      {
        fix: 'pass the result of a factory such as file(…), or a list of them; run another role with `await use(role(vars))`',
      },
    );
  const title = `${item.kind} ${item.id}`;
  warnOfMask(`${title}: the name`, title);
  return item;
}
