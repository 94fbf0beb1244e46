import { hash } from 'node:crypto';
import { type Script, sh } from './sh.ts';
import { scaledTimeout } from './timeout.ts';

interface PollOptions {
  /** The time limit. A number is scaled by the host's `timeoutMultiplier`; a shell expression is used as it is. */
  readonly seconds: number | Script;
  /** The pause between attempts in seconds. Default: 1. */
  readonly every?: number;
}

/**
 * Returns a command that repeats `until` until it exits 0, and that fails once the time limit has passed. `until` runs
 * at least once, and in the calling shell, so it can set variables and exit. Polls can be nested.
 */
export function poll(until: Script, { seconds, every = 1 }: PollOptions): Script {
  // sh has no local variables.
  const end = sh`poll_${hash('sha256', until.text).slice(0, 6)}`;
  // Uses /proc/uptime because the condition may be that the clock has been set.
  const readUptime = sh`read -r poll_now _ </proc/uptime`;
  return sh`{ ${readUptime}; ${end}=$((\${poll_now%.*} + ${typeof seconds === 'number' ? scaledTimeout(seconds) : seconds}))
until { ${until}
}; do
  ${readUptime}
  [ "\${poll_now%.*}" -lt $((${end})) ] || { ${end}=0; break; }
  sleep ${every}
done; [ $((${end})) != 0 ]; }`;
}
