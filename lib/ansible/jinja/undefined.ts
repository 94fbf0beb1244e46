// Where an error about an undefined var becomes an undefined value, which `default` can replace.

import { JinjaError } from './errors.ts';
import { isNative } from './rules.ts';
import { type Argument, type Dict, defined, missingElse, type Operation, Undefined, type Value } from './values.ts';

export function catchUndefined<T extends Argument>(action: () => T): T | Undefined {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof JinjaError) || error.kind !== 'undefined') throw error;
    return new Undefined([...error.places, error.message].join(': '));
  }
}

/** Since 2.19, a filter, test or call that meets an undefined value has an undefined result. */
export const orUndefined = (action: () => Value): Value => (isNative() ? catchUndefined(action) : action());

const isMissing = (value: Value): boolean => value instanceof Undefined && value !== missingElse;

/** Returns a dict of which an operation reads every item. Since 2.19, that fails on an undefined one. */
export function wholeDict(dict: Dict): Dict {
  if (isNative()) for (const item of dict.values()) if (isMissing(item)) defined(item);
  return dict;
}

/** Since 2.19, most filters and tests do not run on an undefined value, and return it instead. */
export const passingUndefined =
  (operation: Operation): Operation =>
  (value, args, keywords) => {
    if (!isNative()) return operation(value, args, keywords);
    const inputs = [value, ...args, ...keywords.values()];
    return inputs.find(isMissing) ?? catchUndefined(() => operation(value, args, keywords));
  };
