import { timedOut } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import { formerly, formerUnlessProbe } from '../migrations/handler-keys.ts';
import { concurrentCheck } from '../script/batch.ts';
import { withExitMarker } from '../script/capture.ts';
import { assertScript, type Script, sh } from '../script/sh.ts';
import { shellFile } from '../script/shell-file.ts';
import { scaledTimeout } from '../script/timeout.ts';
import type { Probe, Resource } from './contract.ts';
import { type ExecOptions, execution } from './exec-options.ts';
import { kindWithTraits } from './traits.ts';
import { type ConditionState, conditionDidNotLast, conditionProbe } from './unless.ts';

export interface WaitForOptions extends Omit<ExecOptions, 'stdin'> {
  /** A read-only check that exits 0 once the condition holds. Its last output is shown on a timeout. */
  readonly until: Script;
  /** The maximum time to wait. A check that is still running then is stopped. With 0, it runs once. */
  readonly seconds: number;
  /** The polling interval in seconds. Default: 1. */
  readonly every?: number;
  /** What the operator can do after a timeout, in the imperative mood. */
  readonly fix: string;
}

const timeoutExitCode = 64;
const exitMarker = 'konverge-until-exit-';

/**
 * Polls `until` until it exits 0. It changes nothing.
 * @throws TimedOut with the last output of `until`
 * @example
 * ```ts
 * await ensure(
 *   waitFor('PostgreSQL is ready', { until: sh`pg_isready`, seconds: 60, fix: 'read journalctl -u postgresql' }),
 * );
 * ```
 */
export function waitFor(id: string, options: WaitForOptions): Resource<ConditionState> {
  const { until, seconds } = options;
  assertScript(`waitFor ${id}: until`, until);
  const exec = execution(`waitFor ${id}`, options);
  const resource: Resource<WaitState> = {
    ...kindWithTraits('gate', { notConverged: conditionDidNotLast }),
    id,
    effect: 'wait',
    probe: {
      ...exec.withSecrets(limitedProbe(exec.check(until), seconds)),
      ...formerly(() => formerUnlessProbe(exec.readOnly(until))),
    },
    diff(state, prior) {
      // A probe has little time, so it cannot confirm a slow check. A check with secrets, such as a login, need not pass twice.
      const hasWaited = (exec.input.stdin !== undefined || state.isSlow === true) && prior.changed(this);
      return state.satisfied || hasWaited ? [] : [{ path: 'wait', to: id }];
    },
    async apply(host, state) {
      const result = await host.run(exec.command(waitScript(options, state)), {
        ...exec.input,
        what: `wait for ${id}`,
        // The script enforces the limit. This one is for a host that no longer responds.
        timeout: seconds + singleCheckSeconds + 30,
        okCodes: [0, timeoutExitCode],
      });
      if (result.code === 0) return;
      const output = redact(result.stderr.toString('utf8').trim());
      throw timedOut(`${result.stdout.toString('utf8').trim().split('\n').at(-1)} waiting for: ${id}`, {
        fix: `${options.fix}; for a slow host, raise \`timeoutMultiplier\` in hosts.ts`,
        ran: until.text.trim(),
        touched: false,
        ...(output === '' ? {} : { said: output }),
      });
    },
  };
  return resource;
}

interface WaitState extends ConditionState {
  /** Set if the probe has stopped the check. */
  readonly isSlow?: boolean;
}

const defineLimitedCheck = shellFile(new URL('./limited-check.sh', import.meta.url));
const defineWaitLoop = shellFile(new URL('./wait-loop.sh', import.meta.url));

const toHundredths = (seconds: number): number => Math.max(0, Math.round(seconds * 100));
const scaledHundredths = (seconds: number): Script => scaledTimeout(toHundredths(seconds));

/** A probe delays others and may run several times, so it gets only a part of the time. A slow check is left to the wait. */
const probeSeconds = (seconds: number): number => Math.min(Math.max(seconds / 10, 0.5), 10);

/** The limit of the only check of a wait with `seconds: 0`. */
const singleCheckSeconds = 60;

function limitedProbe(check: Script, seconds: number): Probe<WaitState> {
  const condition = conditionProbe(check);
  return {
    script: concurrentCheck(sh`konverge_check() {
${condition.script}
}
${defineLimitedCheck()}
konverge_run_limited ${scaledHundredths(probeSeconds(seconds))} || echo slow`),
    parse: (out) => (out.includes('slow') ? { satisfied: false, isSlow: true } : condition.parse(out)),
  };
}

function waitScript({ until, seconds, every = 1 }: WaitForOptions, { isSlow = false }: WaitState): Script {
  const spent = scaledHundredths(isSlow ? probeSeconds(seconds) : 0);
  const minimum = scaledHundredths(seconds > 0 ? 1 : singleCheckSeconds);
  // The PATH in `env` is for the check, and need not have the programs of the loop.
  return sh`konverge_path=$PATH PATH=/usr/bin:/bin:$PATH
konverge_check() {
( PATH=$konverge_path
${until}
) 2>&1 </dev/null
}
konverge_attempt() {
  konverge_output=$( ${withExitMarker(sh`konverge_run_limited "$1"`, exitMarker)})
  set -- "\${konverge_output##*${exitMarker}}"
  konverge_output=$(printf %s "\${konverge_output%${exitMarker}*}")
  case $1 in '0;') return 0 ;; '2;') return 2 ;; *) return 1 ;; esac
}
${defineLimitedCheck()}
${defineWaitLoop()}
konverge_wait ${scaledHundredths(seconds)} ${toHundredths(every)} ${spent} ${minimum} || exit ${timeoutExitCode}`;
}
