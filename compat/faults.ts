import { deprecated } from '../lib/core/deprecation.ts';
import { type Diagnostic, type ErrorDetails, KonvergeError } from '../lib/core/errors.ts';
import { readFix } from '../lib/core/fix-option.ts';
import type { Refusal } from '../lib/play/role.ts';

/** @deprecated Use `Diagnostic`, which has `fix` in place of `mend`. */
export interface Fault {
  readonly message: string;
  readonly mend: string;
}

/** The public `badInput`: invalid flags, vars or inventory; exit code 3. Leaving out `fix` is deprecated. */
export function badInput(message: string, details: ErrorDetails = {}): KonvergeError {
  if (readFix(details) === undefined) deprecated('badInput() without a fix', 'write badInput(message, { fix })');
  return new KonvergeError('BadInput', message, { touched: false, ...details });
}

/** A role's `refuse` may return plain strings. */
export function asFault(role: string, fault: Refusal): Diagnostic {
  if (typeof fault !== 'string') return { message: fault.message, fix: readFix(fault) };
  deprecated(`a string from refuse() of role ${role}`, 'return { message, fix }');
  return { message: fault, fix: `correct the vars of role ${role}` };
}

/** The fix for a problem whose check gave none. */
export function missingFix(): string {
  deprecated('a Problem without a fix', 'return { path, message, fix } from the check');
  return 'correct this value';
}
