import type { KonvergeError } from '../core/errors.ts';

/** The failed calls of one execution of a role, which the role may have caught. */
export interface FailureLog {
  /** Pass the error only for `ensure`: roles try `read` and `on` to find out which hosts respond. */
  record(error?: KonvergeError): void;
  /** Calls the listener after each failure. */
  subscribe(listener: () => void): void;
  /** Returns the failures of `ensure` that the role caught, given the error that it ended with. */
  rescued(thrown?: KonvergeError): readonly KonvergeError[];
}

export function createFailureLog(): FailureLog {
  const errors: KonvergeError[] = [];
  const listeners: (() => void)[] = [];
  return {
    record(error) {
      if (error !== undefined && error.code !== 'Interrupted') errors.push(error);
      for (const listener of listeners) listener();
    },
    subscribe: (listener) => void listeners.push(listener),
    rescued(thrown) {
      // A copy of an error with more details keeps its stack.
      const rethrown = errors.findLast(({ stack }) => stack === thrown?.stack);
      return errors.filter((error) => error !== rethrown);
    },
  };
}
