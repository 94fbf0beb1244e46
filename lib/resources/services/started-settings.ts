// A running unit that has not been restarted for a change of its file. started-settings.sh finds it.

import { type Fault, fault } from '../../core/faults.ts';
import { shellFile } from '../../script/shell-file.ts';
import { unitSetting } from './unit-name.ts';

export const defineStartedSettings = shellFile(new URL('./started-settings.sh', import.meta.url));

/** Other types of unit have no process or listener of their own. */
export const hasStartedSettings = (name: string): boolean => /\.(?:service|socket)$/.test(name);

/** The setting of `manages` with which a `service` says that the author restarts the unit. */
export const manualRestart = (unit: string): string => unitSetting(unit, 'is restarted manually');

/** @param finding - the unit, and the names of the settings */
export function unrestartedFault(finding: string): Fault {
  const [unit = '', ...settings] = finding.split(' ');
  const state = settings.includes('Listen')
    ? 'has not opened its new listener'
    : `is still running with its previous ${settings.join(', ')}`;
  const stop = unit.endsWith('.socket') ? ' within withRollback' : '';

  return fault('unit-not-restarted', {
    message: `${unit} ${state}`,
    fix: `list the unit in restartOn of service('${unit}')${stop}, or restart it; to leave that for later, set restartOn: []`,
    isIntended: (declared) => declared.valueOf(manualRestart(unit)) === 'true',
  });
}
