import { badInput } from '../core/errors.ts';
import { checkHostData } from '../core/host-data.ts';
import { assertNoMask } from '../core/secret-mask.ts';
import { assertScript } from '../script/sh.ts';
import type { AnyResource, Ensurable } from './contract.ts';

export const isList = (item: Ensurable): item is readonly Ensurable[] => Array.isArray(item);

/** Flattens lists and drops skipped entries. @throws BadInput for a value that is not a resource, or that holds a secret's mask */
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
  checkHostData(`${title}: the name`, title);
  assertScript(`${title}: the script of its probe`, item.probe?.script);
  // A custom resource may keep its options in fields. Scripts were checked when they were built.
  assertNoMask(title, { ...item, probe: undefined, watches: undefined });
  return item;
}
