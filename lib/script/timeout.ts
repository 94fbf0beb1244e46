import { type Script, sh } from './sh.ts';

/** The variable by which the shell on a slow host knows the host's `patience` (hosts.ts). */
export const timeoutMultiplierVariable = 'KONVERGE_PATIENCE';

/** A time limit within a script: so many seconds, and on a slow host as many times more as its `patience` says. */
export const scaledTimeout = (seconds: number): Script => sh`$((${seconds} * \${KONVERGE_PATIENCE:-1}))`;
