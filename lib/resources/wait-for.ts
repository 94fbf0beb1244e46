import { timedOut } from '../core/errors.ts';
import { type RequiredFix, readFix } from '../core/fix-option.ts';
import { redact } from '../core/secret.ts';
import { concurrentCheck } from '../script/batch.ts';
import { withExitMarker } from '../script/capture.ts';
import { poll } from '../script/poll.ts';
import { type Script, sh } from '../script/sh.ts';
import { scaledTimeout } from '../script/timeout.ts';
import type { Resource } from './contract.ts';
import { type ExecOptions, execution } from './exec-options.ts';
import { type ConditionState, conditionProbe } from './unless.ts';

export type WaitForOptions = RequiredFix &
  Omit<ExecOptions, 'stdin'> & {
    /** A read-only check that exits 0 once the condition holds. Its last output is shown on a timeout. */
    readonly until: Script;
    /** The maximum time to wait. */
    readonly seconds: number;
    /** The polling interval in seconds. Default: 1. */
    readonly every?: number;
  };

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
  const { until, seconds, every = 1 } = options;
  const exec = execution(`waitFor ${id}`, options);
  const check = sh`( PATH=$konverge_path
${until}
) 2>&1 </dev/null`;
  const attempt = sh`konverge_output=$( ${withExitMarker(check, exitMarker)})
[ "\${konverge_output##*${exitMarker}}" = '0;' ]`;
  // The PATH in `env` is for the check, and need not have the programs of the loop.
  const script = sh`konverge_path=$PATH PATH=/usr/bin:/bin:$PATH konverge_limit=${scaledTimeout(seconds)}
${poll(attempt, { seconds: sh`konverge_limit`, every })} && exit
echo "$konverge_limit"; printf %s "\${konverge_output%${exitMarker}*}" | tail -n 20 >&2; exit ${timeoutExitCode}`;
  const probe = conditionProbe(exec.readOnly(until));
  return {
    kind: 'gate',
    id,
    gate: true,
    probe: { ...probe, script: concurrentCheck(probe.script) },
    diff(state, prior) {
      // A probe gets no secret variables, so it cannot confirm what the wait has seen.
      const hasWaited = exec.input.stdin !== undefined && prior.changed(this);
      return state.satisfied || hasWaited ? [] : [{ path: 'wait', to: id }];
    },
    async apply(host) {
      // The script enforces the timeout. The extra 60 s allow for a slow final check.
      const result = await host.run(exec.command(script), {
        ...exec.input,
        what: `wait for ${id}`,
        timeout: seconds + 60,
        okCodes: [0, timeoutExitCode],
      });
      if (result.code === 0) return;
      const output = redact(result.stderr.toString('utf8').trim());
      throw timedOut(`timed out after ${result.stdout.toString('utf8').trim()} s waiting for: ${id}`, {
        fix: `${readFix(options)}; for a slow host, raise \`timeoutMultiplier\` in hosts.ts`,
        ran: until.text.trim(),
        touched: false,
        ...(output === '' ? {} : { said: output }),
      });
    },
  };
}
