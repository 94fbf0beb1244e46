// Applies the project's settings, and finds its faults before the first connection. See docs/reference/faults.md.

import { formatCount } from '../core/count.ts';
import { badInput, type KonvergeError } from '../core/errors.ts';
import { collectFaults, type Fault, failsNow, isLifted, takeFaults } from '../core/faults.ts';
import { currentRun } from '../core/run.ts';
import { printNotesWith, warn, withNoteId } from '../core/warning.ts';
import { printToStderr } from '../report/index.ts';
import { readProjectSettings } from './project-settings.ts';
import { checkTypes } from './type-check/index.ts';

/** Gives the run the settings of the project at or above `start`. @throws BadInput if they are not valid */
export function applyProjectSettings(start: string): void {
  printNotesWith((text, id) => printToStderr(`note: ${withNoteId(text, id)}`));
  const { settings, unknown } = readProjectSettings(start);
  currentRun().settings = settings;
  for (const key of unknown) warn(formatFault(key), 'project-settings');
}

export interface CheckedProject {
  /** The folder at which the search for package.json and tsconfig.json starts. */
  readonly start: string;
  /** The modules to type-check. */
  readonly modules: readonly string[];
  /** False with `--no-strict`. */
  readonly isStrict: boolean;
}

/**
 * Runs `validate` while the compiler checks the project, and then reports the faults that either has found.
 * @throws BadInput for such a fault, or the error of `validate`
 */
export async function checkProject<T>(project: CheckedProject, validate: () => Promise<T>): Promise<T> {
  const { start, modules, isStrict } = project;
  applyProjectSettings(start);
  currentRun().isStrict = isStrict;
  collectFaults();

  const types = process.env['KONVERGE_TYPE_CHECK'] === '0' ? [] : checkTypes(start, modules);
  const [validation] = await Promise.allSettled([validate()]);
  const found = [...(await types).map((fault) => ({ fault, scope: {} })), ...takeFaults()];
  if (validation.status === 'rejected') {
    // They may explain why the validation has failed.
    for (const { fault } of found.filter((each) => !isLifted(each))) warn(formatFault(fault), fault.id);
    throw validation.reason;
  }

  const faults = found.filter(({ fault, scope }) => failsNow(fault, scope)).map(({ fault }) => fault);
  if (faults.length > 0) throw refusalOf(faults);
  return validation.value;
}

/** As the problems of an inventory: the location, the message and then the fix. */
export const formatFault = ({ at, message, fix }: Omit<Fault, 'id'>): string =>
  `${at === undefined ? '' : `${at}  `}${message}${fix === undefined ? '' : `\n  fix: ${fix}`}`.replaceAll(
    '\n',
    '\n  ',
  );

export function refusalOf(faults: readonly Fault[]): KonvergeError {
  const title = `${formatCount(faults.length, 'fault')} in the project; no host was contacted:`;
  const entries = faults.map((fault) => withNoteId(formatFault(fault), fault.id).replaceAll(/^/gm, '  '));
  return badInput([title, ...entries].join('\n'), {
    fix: `correct ${faults.length === 1 ? 'it' : 'them'}; if you intend one, add its id to konverge.accept in package.json`,
    id: faults[0]?.id,
  });
}
