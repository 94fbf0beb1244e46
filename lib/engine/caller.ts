import type { KonvergeError } from '../core/errors.ts';
import { captureStack, findCallerLine, findUserLine } from '../core/stack.ts';

/** Returns the `file:line` of a call, if it is known. */
export type Caller = () => string | undefined;

/**
 * Captures where `fn` was called from, such as `roles/chrony/index.ts:22`, relative to the working directory. The
 * result is lazy because formatting a stack trace loads the source maps of all its files.
 */
export function captureCaller(fn: (...args: never) => unknown): Caller {
  const holder = captureStack(fn);
  return () => findCallerLine(holder.stack);
}

/** Adds the role or playbook line from the error's stack, unless the error already has a source location. */
export function withSourceLocation(error: KonvergeError): KonvergeError {
  const at = findUserLine(error.stack);
  return at === undefined ? error : error.at({ at });
}
