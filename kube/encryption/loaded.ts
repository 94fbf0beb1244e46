import { type Probe, type Resource, type Script, sh, waitFor } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { encryptionFile } from './config.ts';

/** The API server checks the file every 60 seconds. */
const reloadSeconds = 75;

/**
 * Since Kubernetes 1.34, a metric has the hash of the loaded file. Earlier versions have loaded it if they started or
 * reloaded after it was written. They report nothing if it has returned to the loaded content, so a file that is older
 * than one interval counts as loaded, unless a reload has failed since.
 */
const evaluateMetrics = `/^apiserver_encryption_config_controller_last_config_info/ { reported = 1; if (index($0, sha256)) loaded = 1 }
/^apiserver_encryption_config_controller_automatic_reload_last_timestamp_seconds/ { at[/"success"/ ? "success" : "failure"] = $NF + 0 }
/^process_start_time_seconds/ { started = $NF + 0 }
END {
  written += 0
  if (!reported) loaded = started > written + 2 || at["success"] > written || (started && now - written > ${reloadSeconds} && at["failure"] < written)
  if (!loaded) print (at["failure"] > written ? "it cannot load the file" : "it has not loaded the file yet")
  exit !loaded
}`;

/** Exits 0 if the API server runs with the file's current content. It has the health check only with automatic reload. */
const checkLoaded = (api: ApiServer): Script => sh`${defineKubectl(api)}
k get --raw /healthz/kms-providers >/dev/null || exit 1
sha256=$(sha256sum <${encryptionFile}) && written=$(date -r ${encryptionFile} +%s.%N) || exit 1
k get --raw /metrics | awk -v sha256="\${sha256%% *}" -v written="$written" -v now="$(date +%s)" ${evaluateMetrics}`;

export const waitForKeysLoaded = (name: string, api: ApiServer): Resource<unknown> =>
  waitFor(`the API server of ${name} has loaded the encryption keys`, {
    until: checkLoaded(api),
    seconds: 2 * reloadSeconds,
    every: 3,
    fix: `check \`kubectl -n kube-system logs kube-apiserver-${name}\`, then run the same command again to resume`,
  });

/** `pending`: the file is so new that the API server need not have loaded it. */
export type LoadState = 'loaded' | 'pending' | 'outdated';

export const loadStateProbe = (api: ApiServer): Probe<LoadState> => ({
  script: named(
    'encryption-loaded',
    sh`if ( ${checkLoaded(api)} ) >/dev/null 2>&1; then echo loaded; exit 0; fi
written=$(date -r ${encryptionFile} +%s 2>/dev/null)
[ $(($(date +%s) - \${written:-0})) -gt ${reloadSeconds} ] || echo pending`,
  ),
  parse: (out) => (['loaded', 'pending'] as const).find((state) => out.includes(state)) ?? 'outdated',
});

/**
 * Waits until at most `count` API servers run. Another one, such as that of a leaving host, would keep its old keys. Each
 * API server keeps its address in this EndpointSlice.
 */
export const waitForOnlyKnownServers = (count: number, api: ApiServer): Resource<unknown> =>
  waitFor('only the API servers of the inventory are running', {
    until: sh`${defineKubectl(api)}
addresses=$(k -n default get endpointslice kubernetes --ignore-not-found -o 'jsonpath={.endpoints[*].addresses[0]}') || exit 1
set -- $addresses
[ $# -le ${count} ] || { echo "API servers run on $addresses"; exit 1; }`,
    seconds: 45,
    every: 3,
    fix: 'run npx konverge remove for a leaving control-plane node, or add the missing one to hosts.ts, then run again',
  });
