import { type Details, type Fault, KonvergeError } from '../errors.ts';
import { deprecated } from './deprecation.ts';

/** The public `badInput`: invalid flags, vars or inventory; exit code 3. Leaving out `mend` is deprecated. */
export function badInput(message: string, details: Details = {}): KonvergeError {
  if (details.mend === undefined) deprecated('badInput() without a fix', 'write badInput(message, { mend })');
  return new KonvergeError('BadInput', message, { touched: false, ...details });
}

/** A role's `refuse` may return plain strings. */
export function asFault(role: string, fault: Fault | string): Fault {
  if (typeof fault !== 'string') return fault;
  deprecated(`a string from refuse() of role ${role}`, 'return { message, mend }');
  return { message: fault, mend: `correct the vars of role ${role}` };
}

/** The fix for a problem whose check gave none. */
export function missingFix(): string {
  deprecated('a Problem without a fix', 'return { path, message, mend } from the check');
  return 'correct this value';
}
