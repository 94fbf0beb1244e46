// Decides whether probable mistakes are notes or refuse the run. See docs/reference/strict.md.

import { join, relative } from 'node:path';
import { z } from 'zod';
import { formatCount } from '../core/count.ts';
import { badInput, type KonvergeError } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import {
  collectMistakes,
  isRefused,
  type Mistake,
  newestStrictLevel,
  overrideHint,
  takeMistakes,
} from '../core/mistakes.ts';
import { getAtPath } from '../core/objects.ts';
import { currentRun, type ProjectSettings } from '../core/run.ts';
import { decodeWholeText, requireText } from '../core/text.ts';
import { printNotesWith, warn } from '../core/warning.ts';
import { withNoteId } from '../report/events.ts';
import { printToStderr } from '../report/index.ts';
import { findUpwards } from './program.ts';
import { checkTypes } from './type-check/index.ts';

const settingsSchema = z
  .strictObject({
    id: z.string().min(1).optional(),
    strict: z.union([z.boolean(), z.int().min(0)]).default(false),
    accept: z.array(z.string()).default([]),
  })
  .prefault({});

/** Returns null, which is not valid, for a file that cannot be parsed. */
function readSettings(file: string): unknown {
  try {
    return getAtPath(JSON.parse(requireText(file, readTextFile(file, decodeWholeText))), ['konverge']);
  } catch {
    return null;
  }
}

/** Reads the field `konverge` of the nearest package.json at or above `start`. */
function readProjectSettings(start: string): ProjectSettings {
  const none = { strictLevel: 0, accepted: [] };
  const folder = findUpwards(start, 'package.json');
  if (folder === undefined) return none;
  const file = join(folder, 'package.json');
  const { data } = settingsSchema.safeParse(readSettings(file));
  const identity = data?.id === undefined ? undefined : { id: data.id, folder };
  if (data !== undefined) return { strictLevel: Number(data.strict), accepted: data.accept, identity };
  warn(
    formatMistake({
      at: relative('.', file),
      message: 'the field konverge is not valid, so the project is not strict',
      fix: `write "konverge": { "strict": ${newestStrictLevel}, "accept": ["ID"], "id": "NAME" }; each key is optional`,
    }),
    'project-settings',
  );
  return none;
}

/** Gives the run the settings of the project at or above `start`. `strict` is the value of `--strict` or `--no-strict`. */
export function applyProjectSettings(start: string, strict: boolean | undefined): void {
  printNotesWith((text, id) => printToStderr(`note: ${withNoteId(text, id)}`));
  const settings = readProjectSettings(start);
  const strictLevel = strict === false ? 0 : Math.max(settings.strictLevel, strict === true ? 1 : 0);
  currentRun().settings = { ...settings, strictLevel };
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
  applyProjectSettings(start, project.strict);
  collectMistakes();
  const isStrict = currentRun().settings.strictLevel > 0;
  const isSkipped = !isStrict && process.env['KONVERGE_TYPE_CHECK'] === '0';
  const types = isSkipped ? [] : checkTypes(start, modules);
  const [validation] = await Promise.allSettled([validate()]);
  const mistakes = [...(await types), ...takeMistakes()];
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
