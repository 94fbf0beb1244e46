import { lines, type Resource, type Script, sh, waitFor } from '../../lib/index.ts';

interface ProgressOptions {
  /** A read-only check, as for `waitFor`. While it fails, it also calls `progress N` with the number of finished steps. */
  readonly until: Script;
  /** The maximum time without progress. */
  readonly seconds: number;
  readonly fix: string;
}

/**
 * Like `waitFor`, but the timeout restarts whenever the check reports more steps than ever before. A large cluster then
 * gets the time that it needs, while a pod that keeps crashing still causes a timeout.
 */
export function waitWithProgress(id: string, { until, seconds, fix }: ProgressOptions): Resource<unknown> {
  const check = sh`progress() { echo "progress: $1"; }
${until}`;
  const waitBeyond = (steps: number): Resource<unknown> =>
    waitFor(id, {
      until: sh`report=$( ${check}
) && exit 0
printf '%s\n' "$report" | grep -v '^progress: '
steps=\${report##*progress: }
[ "$steps" != "$report" ] && [ "$steps" -gt ${steps} ]`,
      seconds,
      fix: `nothing progressed in that time: ${fix}`,
    });
  return {
    ...waitFor(id, { until: lines(sh`progress() { :; }`, until), seconds, fix }),
    async apply(host, state, prior) {
      // A wait that ends has seen at least one more step, even if the next check no longer does.
      for (let best = 0; ; best += 1) {
        const { code, stdout } = await host.run(check, { what: `wait for ${id}`, okCodes: [0, 1] });
        if (code === 0) return;
        best = Math.max(best, Number(/^progress: (\d+)$/m.exec(stdout.toString('utf8'))?.[1] ?? 0));
        await waitBeyond(best).apply(host, state, prior);
      }
    },
  };
}
