import { type RequiredFix, readFix } from '../compat/mend.ts';
import { timedOut } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import { type Script, sh } from '../script/sh.ts';
import { concurrentProbe } from '../script/batch.ts';
import { scaledTimeout } from '../script/timeout.ts';
import type { Resource } from './contract.ts';
import { type ConditionState, conditionProbe } from './question.ts';

export type WaitForOptions = RequiredFix & {
  /** read-only; exit 0 = go on. What it prints last is shown when it never does. */
  readonly until: Script;
  /** how long to wait at most */
  readonly seconds: number;
  /** pause between two questions, seconds; default 1 */
  readonly every?: number;
};

const gaveUp = 64;

/** `until` exits 0: waits for it, changes nothing. @throws TimedOut with what `until` said last */
export function waitFor(id: string, options: WaitForOptions): Resource<ConditionState> {
  const { until, seconds, every = 1 } = options;
  // /proc/uptime, not the date: a gate may wait for the very clock to be set.
  const script = sh`
up() { read -r now _ </proc/uptime; now=\${now%%.*}; }
up; limit=${scaledTimeout(seconds)}; end=$((now + limit))
until said=$( ( ${until}
) 2>&1 </dev/null); do
  up
  if [ "$now" -ge "$end" ]; then echo "$limit"; printf '%s\n' "$said" | tail -n 20 >&2; exit ${gaveUp}; fi
  sleep ${every}
done`;
  const probe = conditionProbe(until);
  return {
    kind: 'gate',
    id,
    gate: true,
    probe: { ...probe, script: concurrentProbe(probe.script) },
    diff: (state) => (state.yes ? [] : [{ path: 'wait', to: id }]),
    async apply(host) {
      // The host gives up by itself; the margin is for one last `until` that takes its time.
      const result = await host.run(script, { what: `wait for ${id}`, timeout: seconds + 60, okCodes: [0, gaveUp] });
      if (result.code === 0) return;
      const said = redact(result.stderr.toString('utf8').trim());
      throw timedOut(`waited ${result.stdout.toString('utf8').trim()} s in vain for: ${id}`, {
        fix: `${readFix(options)}; a slow host: its \`patience\` in hosts.ts`,
        ran: until.text.trim(),
        touched: false,
        ...(said === '' ? {} : { said }),
      });
    },
  };
}
