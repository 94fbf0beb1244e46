import { type Script, sh } from './sh.ts';

/**
 * Returns a pipeline for `$(…)` that prints the output of `command`, then `marker`, the exit code and `;`. `$(…)` alone
 * would also wait for every background process that has inherited the output.
 */
export const withExitMarker = (command: Script, marker: string): Script =>
  // The sed of BusyBox reads one line ahead.
  sh`{ ${command}; printf '%s%s;\n\n' ${marker} "$?"; } | sed ${`/${marker}[0-9]*;/q`}`;
