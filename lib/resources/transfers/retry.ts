import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { ambiguousFailures, transientFailures, unreachableFailures } from './failures.ts';

const definePolicy = shellFile(new URL('./retry.sh', import.meta.url));
const defineAttempts = shellFile(new URL('./attempts.sh', import.meta.url));

const patterns = sh`retry_transient=${transientFailures.join('|')}
retry_ambiguous=${ambiguousFailures.join('|')}
retry_unreachable=${unreachableFailures.join('|')}`;

const defineWith = (reporter: Script): Script => lines(patterns, definePolicy(), defineAttempts(), reporter);

/**
 * Defines `retry COMMAND…` and the other functions of retry.sh and attempts.sh. They report progress on stderr, which a
 * run shows as the output of the command.
 */
export const defineRetry = (): Script => defineWith(sh`report_progress() { printf 'downloading: %s\n' "$1" >&2; }`);

/** Like `defineRetry`, without progress: for probes and other scripts whose output nobody watches. */
export const defineQuietRetry = (): Script => defineWith(sh`report_progress() { :; }`);

/** Removes the progress reports, which do not belong in an error. */
export const withoutProgress = (stderr: string): string => stderr.replaceAll(/^downloading: .*\n?/gm, '');
