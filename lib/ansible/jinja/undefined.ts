// Where an error about an undefined var becomes an undefined value, which `default` can replace.

import { JinjaError } from './errors.ts';
import { isNative } from './rules.ts';
import { type Argument, missingElse, type Operation, Undefined } from './values.ts';

export function catchUndefined<T extends Argument>(action: () => T): T | Undefined {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof JinjaError) || error.kind !== 'undefined') throw error;
    return new Undefined([...error.places, error.message].join(': '));
  }
}

/** Since 2.19, a filter or test that gets or meets an undefined value has an undefined result. */
export const passingUndefined =
  (operation: Operation): Operation =>
  (value, args, keywords) => {
    if (!isNative()) return operation(value, args, keywords);
    const missing = [value, ...args, ...keywords.values()].find(
      (input) => input instanceof Undefined && input !== missingElse,
    );
    return missing ?? catchUndefined(() => operation(value, args, keywords));
  };
