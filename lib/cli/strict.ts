// Decides whether probable mistakes are notes or refuse the run. See docs/reference/strict.md.

import { formatCount } from '../core/count.ts';
import { badInput, type KonvergeError } from '../core/errors.ts';
import { collectMistakes, isRefused, type Mistake, overrideHint, takeMistakes } from '../core/mistakes.ts';
import { currentRun } from '../core/run.ts';
import { printNotesWith, warn } from '../core/warning.ts';
import { withNoteId } from '../report/events.ts';
import { printToStderr } from '../report/index.ts';
import { readProjectSettings } from './project-settings.ts';
import { checkTypes } from './type-check/index.ts';

/**
 * Gives the run the settings of the project at or above `start`. `strict` is the value of `--strict` or `--no-strict`.
 * Returns the settings that are not valid.
 */
export function applyProjectSettings(start: string, strict: boolean | undefined): readonly Mistake[] {
  printNotesWith((text, id) => printToStderr(`note: ${withNoteId(text, id)}`));
  const { settings, invalid, unknown } = readProjectSettings(start);
  const strictLevel = strict === false ? 0 : Math.max(settings.strictLevel, strict === true ? 1 : 0);
  currentRun().settings = { ...settings, strictLevel };
  for (const key of unknown) warn(formatMistake(key), key.id);
  return invalid;
}

export interface CheckedProject {
  /** The folder at which the search for package.json and tsconfig.json starts. */
  readonly start: string;
  /** The modules to type-check. */
  readonly modules: readonly string[];
  /** The value of `--strict` or `--no-strict`. */
  readonly strict: boolean | undefined;
}

/**
 * Runs `validate` while the compiler checks the project, and then reports the probable mistakes that either has found.
 * @throws BadInput in a strict project with such a mistake, or the error of `validate`
 */
export async function checkProject<T>(project: CheckedProject, validate: () => Promise<T>): Promise<T> {
  const { start, modules } = project;
  const invalidSettings = applyProjectSettings(start, project.strict);
  collectMistakes();
  const isStrict = currentRun().settings.strictLevel > 0;
  const isSkipped = !isStrict && process.env['KONVERGE_TYPE_CHECK'] === '0';
  const types = isSkipped ? [] : checkTypes(start, modules);
  const [validation] = await Promise.allSettled([validate()]);
  const mistakes = [...invalidSettings, ...(await types), ...takeMistakes()];
  const refused = mistakes.filter(isRefused);
  if (refused.length > 0 && validation.status === 'fulfilled') throw refusalOf(refused);
  // They may also explain why the validation has failed.
  for (const mistake of mistakes) warn(formatMistake(mistake), mistake.id);
  if (validation.status === 'rejected') throw validation.reason;
  return validation.value;
}

/** As the problems of an inventory: the location, the message and then the fix. */
export const formatMistake = ({ at, message, fix }: Pick<Mistake, 'at' | 'message' | 'fix'>): string =>
  `${at === undefined ? '' : `${at}  `}${message}${fix === undefined ? '' : `\n  fix: ${fix}`}`.replaceAll(
    '\n',
    '\n  ',
  );

export function refusalOf(mistakes: readonly Mistake[]): KonvergeError {
  const title = `${formatCount(mistakes.length, 'probable mistake')} in a strict project; no host was contacted:`;
  const entries = mistakes.map((mistake) => withNoteId(formatMistake(mistake), mistake.id).replaceAll(/^/gm, '  '));
  return badInput([title, ...entries].join('\n'), {
    fix: `correct ${mistakes.length === 1 ? 'it' : 'them'}, or ${overrideHint}`,
  });
}
