// A host has one shell, so a loop in the shell of a control-plane node would delay every host that acts through it.

import { type Resource, redact, type Script, sh, waitFor } from '../../lib/index.ts';
import { pollUntil, secondsOn, timedOut } from '../../lib/internal.ts';

interface SharedWaitOptions {
  /** A read-only check that limits its own time, as `k` does. */
  readonly until: Script;
  readonly seconds: number;
  readonly fix: string;
}

/** Like `waitFor`, but the controller repeats the check, and the shell is free in between. */
export function waitOnSharedHost(id: string, { until, seconds, fix }: SharedWaitOptions): Resource<unknown> {
  const check = sh`( ${until}
) 2>&1 </dev/null || exit 1`;
  return {
    ...waitFor(id, { until, seconds, fix }),
    async apply(host) {
      const last = await pollUntil(() => host.run(check, { what: `wait for ${id}`, okCodes: [0, 1], reprobe: false }), {
        host: host.host,
        seconds,
        every: 2,
        isDone: ({ code }) => code === 0,
      });
      if (last.code === 0) return;
      throw timedOut(`timed out after ${secondsOn(host.host, seconds)} s waiting for: ${id}`, {
        fix: `${fix}; for a slow host, raise \`timeoutMultiplier\` in hosts.ts`,
        ran: until.text.trim(),
        said: redact(last.stdout.toString('utf8').trim()),
        touched: false,
      });
    },
  };
}
