import type { ZodType } from 'zod';
import { ownsProcess } from './run.ts';
import { addProjectNote } from './warning.ts';

/** Prints a deprecation note to stderr, once per run. Node's `--no-deprecation` and `--throw-deprecation` apply. */
export function deprecated(what: string, fix: string): void {
  if (process.noDeprecation) return;
  const text = `konverge: ${what} is deprecated: ${fix}`;
  if (addProjectNote(text, 'deprecated') && ownsProcess()) process.emitWarning(text, 'DeprecationWarning');
}

/** A var that prints a deprecation note when it is given. The generated var tables leave it out. */
export const deprecatedVar = <S extends ZodType>(schema: S, what: string, fix: string): S =>
  schema
    .overwrite((value) => {
      deprecated(what, fix);
      return value;
    })
    .meta({ deprecated: true, description: `deprecated: ${fix}` });

/** The former name of a var. Code that reads the var must read both names. */
export const renamedVar = <S extends ZodType>(schema: S, formerName: string, name: string): S =>
  deprecatedVar(schema, `the var ${formerName}`, `write ${name}`);
