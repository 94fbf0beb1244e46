// Decides whether probable mistakes are notes or refuse the run. See docs/reference/strict.md.

import { dirname, join, relative } from 'node:path';
import { z } from 'zod';
import { formatCount } from '../core/count.ts';
import { badInput, type KonvergeError } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { type Mistake, overrideHint, reportMistake, takeMistakes, treatMistakes } from '../core/mistakes.ts';
import { getAtPath } from '../core/objects.ts';
import { decodeWholeText, requireText } from '../core/text.ts';
import { addProjectNote } from '../core/warning.ts';
import { printToStderr } from '../report/index.ts';
import { findUpwards, isPackaged } from './program.ts';
import { checkTypes, type TypeCheck } from './type-check/index.ts';

const settingsSchema = z.strictObject({ strict: z.boolean().optional() }).optional();

/** Returns null, which is not valid, for a file that cannot be parsed. */
function readSettings(file: string): unknown {
  try {
    return getAtPath(JSON.parse(requireText(file, readTextFile(file, decodeWholeText))), ['konverge']);
  } catch {
    return null;
  }
}

/** Reads `konverge.strict` from the nearest package.json at or above `start`. */
export function isStrictProject(start: string): boolean {
  const folder = findUpwards(start, 'package.json');
  if (folder === undefined) return false;
  const file = join(folder, 'package.json');
  const settings = settingsSchema.safeParse(readSettings(file));
  if (settings.success) return settings.data?.strict ?? false;
  reportMistake({
    at: relative('.', file),
    message: 'the field konverge is not valid, so the project is not strict',
    fix: 'write "konverge": { "strict": true }, or false',
  });
  return false;
}

export interface CheckedProject {
  readonly program: string;
  /** The module that defines the inventory. */
  readonly inventory: string;
  /** The value of `--strict` or `--no-strict`. */
  readonly strict: boolean | undefined;
}

/**
 * Runs `validate` while the compiler checks the project, and then reports the probable mistakes that either has found.
 * @throws BadInput in a strict project with such a mistake, or the error of `validate`
 */
export async function checkProject<T>(project: CheckedProject, validate: () => Promise<T>): Promise<T> {
  const { program, inventory } = project;
  // A built-in playbook belongs to the project of its inventory, wherever it is started.
  const start = isPackaged(program) ? dirname(inventory) : dirname(program);
  treatMistakes('collect');
  const isStrict = project.strict ?? isStrictProject(start);
  const isSkipped = !isStrict && process.env['KONVERGE_TYPE_CHECK'] === '0';
  const types: TypeCheck | Promise<TypeCheck> = isSkipped
    ? { mistakes: [] }
    : checkTypes(start, isPackaged(program) ? [inventory] : [program, inventory]);
  const [validation] = await Promise.allSettled([validate()]);
  const { mistakes: typeErrors, note } = await types;
  const mistakes = [...typeErrors, ...takeMistakes()];
  treatMistakes(isStrict ? 'refuse' : 'note');
  if (note !== undefined) printNote(note);
  if (isStrict && mistakes.length > 0 && validation.status === 'fulfilled') throw refusalOf(mistakes);
  // They may also explain why the validation has failed.
  for (const mistake of mistakes) printNote(formatMistake(mistake));
  if (validation.status === 'rejected') throw validation.reason;
  return validation.value;
}

/** Prints a note now, and records it for the result of the run. */
export function printNote(text: string): void {
  if (addProjectNote(text)) printToStderr(`note: ${text}`);
}

/** As the problems of an inventory: the location, the message and then the fix. */
export const formatMistake = ({ at, message, fix }: Mistake): string =>
  `${at === undefined ? '' : `${at}  `}${message}${fix === undefined ? '' : `\n  fix: ${fix}`}`.replaceAll(
    '\n',
    '\n  ',
  );

export function refusalOf(mistakes: readonly Mistake[]): KonvergeError {
  const title = `${formatCount(mistakes.length, 'probable mistake')} in a strict project; no host was contacted:`;
  const entries = mistakes.map((mistake) => formatMistake(mistake).replaceAll(/^/gm, '  '));
  return badInput([title, ...entries].join('\n'), {
    fix: `correct ${mistakes.length === 1 ? 'it' : 'them'}, or ${overrideHint}`,
  });
}
