import { type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';

const defineOrphanFunctions = shellFile(new URL('./orphan.sh', import.meta.url));

/** `id` is a shell's `PID STARTTIME BOOT_ID`. */
const forShell = (id: string, command: Script): Script => sh`${defineOrphanFunctions()}
select_shell ${id.split(' ')}
${command}`;

/** Kills a shell with all its processes. Exits with 1 if one survives. */
export const killScript = (id: string): Script => forShell(id, sh`kill_all`);

/** Waits for the job of a disconnected shell, and ends the shell. Exits with 1 if the job still runs after `seconds`. */
export const waitScript = (id: string, seconds: number): Script =>
  forShell(id, sh`end_after_job ${Math.ceil(seconds * 5)}`);

/** Ends a disconnected shell, and kills its job if it has one. */
export const discardScript = (id: string): Script => forShell(id, sh`end_after_job 0 || kill_all`);
