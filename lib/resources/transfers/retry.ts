import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { ambiguousFailures, transientFailures, unreachableFailures } from './failures.ts';

const definePolicy = shellFile(new URL('./retry.sh', import.meta.url));
const defineAttempts = shellFile(new URL('./attempts.sh', import.meta.url));

const patterns = sh`retry_transient=${transientFailures.join('|')}
retry_ambiguous=${ambiguousFailures.join('|')}
retry_unreachable=${unreachableFailures.join('|')}`;

/** How long a transfer waits for an outage to end, beyond the few quick attempts that each one gets. */
interface OutageLimits {
  readonly failingSeconds: number;
  readonly unreachableSeconds: number;
  /** However long each takes. */
  readonly minAttempts: number;
  /** The longest `Retry-After` that is followed, in seconds. */
  readonly maxPause: number;
}

/** Rate limits last 30 or 60 s. apt and `curl --retry 3` make four attempts. */
const longLimits: OutageLimits = { failingSeconds: 60, unreachableSeconds: 30, minAttempts: 4, maxPause: 120 };
const shortLimits: OutageLimits = { failingSeconds: 0, unreachableSeconds: 0, minAttempts: 0, maxPause: 4 };

const defineWith = (limits: OutageLimits, reporter: Script): Script => sh`${patterns}
retry_failing_seconds=${limits.failingSeconds} retry_unreachable_seconds=${limits.unreachableSeconds}
retry_min_attempts=${limits.minAttempts} retry_max_pause=${limits.maxPause}
${lines(definePolicy(), defineAttempts(), reporter)}`;

export interface RetryOptions {
  /** The caller has another source, or can do without this one, so it does not wait for an outage to end. */
  readonly hasFallback?: boolean | undefined;
}

const selectLimits = ({ hasFallback = false }: RetryOptions): OutageLimits => (hasFallback ? shortLimits : longLimits);

/**
 * Defines `retry COMMAND…` and the other functions of retry.sh and attempts.sh. They report progress on stderr, which a
 * run shows as the output of the command.
 */
export const defineRetry = (options: RetryOptions = {}): Script =>
  defineWith(selectLimits(options), sh`report_progress() { printf 'downloading: %s\n' "$1" >&2; }`);

/** Like `defineRetry`, without progress. By default it is for probes, which must not wait for an outage to end. */
export const defineQuietRetry = (options: RetryOptions = { hasFallback: true }): Script =>
  defineWith(selectLimits(options), sh`report_progress() { :; }`);

/** Defines `start_timer` and `stop_timer`. */
export const defineTimer = shellFile(new URL('./timer.sh', import.meta.url));

/** Removes the progress reports, which do not belong in an error. */
export const withoutProgress = (stderr: string): string => stderr.replaceAll(/^downloading: .*\n?/gm, '');
