// The types that this entry point's signatures use. A package that emits declarations must be able to name each of them.

export type { RequiredFix } from '../../lib/core/fix-option.ts';
