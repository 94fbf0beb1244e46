import { command, type Resource, sh } from '../../lib/index.ts';
import { shellFile } from '../../lib/internal.ts';
import { listWorkers } from './haproxy.ts';

const defineWatch = shellFile(new URL('./watch-old-worker.sh', import.meta.url));

/**
 * After a reload, haproxy's old worker keeps its connections, but no longer checks their API servers. This starts a
 * transient unit for each old worker, which stops it once the current worker finds one of those servers down.
 * Stopping it at once would fail the requests in progress.
 */
export function oldWorkersWatched(unit: string, socket: string): Resource<unknown> {
  const defineListUnwatched = sh`list_unwatched() {
  for pid in $(${listWorkers(unit)} | sed '$d' | cut -d ' ' -f 2); do
    systemctl is-active --quiet "konverge-haproxy-watch-$pid.service" || ! kill -0 "$pid" 2>/dev/null || echo "$pid"
  done
}`;
  const watch = sh`${defineWatch()}
watch_old_worker ${socket} "$WORKER"`;
  const watched = command(`watch the old workers of ${unit}`, {
    changes: [{ path: 'close their connections if an API server fails' }],
    unless: sh`${defineListUnwatched}
[ -z "$(list_unwatched)" ]`,
    // systemd expands the variables of a command line, and reads `$$` as `$`.
    run: sh`${defineListUnwatched}
for worker in $(list_unwatched); do
  systemd-run --quiet --collect --unit "konverge-haproxy-watch-$worker" --description 'Check the API servers of an old haproxy worker' \
    --setenv "WORKER=$worker" sh -c ${watch.text.replaceAll('$', () => '$$')} || exit 1
done`,
  });
  return { ...watched, effect: 'temporary' };
}
