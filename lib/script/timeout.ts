import { type Script, sh } from './sh.ts';

/** The shell variable that holds the host's `timeoutMultiplier` (hosts.ts). */
export const timeoutMultiplierVariable = 'KONVERGE_PATIENCE';

/** Returns a shell expression for a timeout in seconds, scaled by the host's `timeoutMultiplier`. */
export const scaledTimeout = (seconds: number): Script => sh`$((${seconds} * \${KONVERGE_PATIENCE:-1}))`;
