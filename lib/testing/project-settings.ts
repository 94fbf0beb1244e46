import { refusalOf } from '../cli/check-project.ts';
import { readProjectSettings } from '../cli/project-settings.ts';
import { clearPostponedFaults, failsNow, listCollectedFaults } from '../core/faults.ts';
import { currentRun } from '../core/run.ts';

/**
 * Gives a test the `accept` of the project in the working directory.
 * @throws BadInput for the faults that were found before, as while the role's module was imported
 */
export function applyTestSettings(): void {
  currentRun().settings ??= readProjectSettings('.').settings;
  clearPostponedFaults();
  const faults = listCollectedFaults().flatMap(({ fault, scope }) => (failsNow(fault, scope) ? fault : []));
  if (faults.length > 0) throw refusalOf(faults);
}
