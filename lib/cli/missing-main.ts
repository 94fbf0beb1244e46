// Reports a playbook whose `main` is missing or skipped, which would otherwise print nothing and exit with 0.

import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { asKonvergeError, badInput } from '../core/errors.ts';
import { failsNow, fault } from '../core/faults.ts';
import { warn } from '../core/warning.ts';
import { findSkippedMain, listUnusedDefinitions } from '../play/unused-playbooks.ts';
import { applyProjectSettings, formatFault, refusalOf } from './check-project.ts';
import { printFailure } from './program.ts';

/** A script may import a playbook for another purpose, and a test may define one and then be skipped. */
function isPlaybookFile(file: string, definitions: readonly string[]): boolean {
  if (/\.(?:test|spec)\.\w+$/.test(file)) return false;
  const names = [`${file}:`, `${pathToFileURL(file).href}:`];
  // An `async` frame only awaits the import of the module that has the definition.
  const frames = definitions.flatMap((stack) => stack.split('\n')).filter((frame) => !frame.includes('at async '));
  const definesOne = frames.some((frame) => names.some((name) => frame.includes(name)));
  return definesOne || basename(dirname(file)) === 'playbooks';
}

function reportMissingMain(exitCode: number): void {
  const definitions = listUnusedDefinitions();
  const [, entry] = process.argv;
  if (exitCode !== 0 || definitions.length === 0 || entry === undefined || !existsSync(entry)) return;
  const file = realpathSync(entry);
  if (!isPlaybookFile(file, definitions)) return;
  const missing = fault('missing-main', {
    at: relative('.', file),
    message: 'never calls main, so nothing has run',
    fix: 'end the file with await main(import.meta, PLAYBOOK)',
  });
  applyProjectSettings(dirname(file));
  if (failsNow(missing)) throw refusalOf([missing]);
}

/** If the process has used no playbook in another way, it was probably meant to run this one. */
function reportSkippedMain(file: string, isUsed: boolean): void {
  const message = `main has run nothing, because ${relative('.', file)} may be a bundle that only imports the playbook`;
  const fix = 'keep playbooks out of the bundle; in a playbook, make main the last statement, or move it to playbooks/';
  applyProjectSettings(dirname(file));
  if (!isUsed) throw badInput(message, { fix });
  warn(formatFault({ message, fix }), 'bundled-playbook');
}

process.once('beforeExit', (exitCode) => {
  const skipped = findSkippedMain();
  try {
    if (skipped === undefined) reportMissingMain(exitCode);
    else reportSkippedMain(skipped.file, skipped.isUsed);
  } catch (error) {
    process.exitCode = printFailure(asKonvergeError(error));
  }
});
