import { type Probe, scaledTimeout, sh } from '../../lib/index.ts';
import { adminConf, defineCurlAsKubelet, kubeletConf, markerDir } from '../../lib/kubernetes/internal.ts';
import { parseBackupTime } from '../../roles/backup/files.ts';
import { scheduledBackupDir } from '../../roles/backup-schedule/index.ts';

/** What one host says of itself, whatever the others do. */
export interface HostStatus {
  readonly kubelet: 'active' | 'inactive';
  /** of the program that is installed; undefined = none */
  readonly version: string | undefined;
  /** milliseconds; undefined = chrony does not run */
  readonly clockMs: number | undefined;
  /** it follows a time server */
  readonly synchronised: boolean;
  readonly holdsVip: boolean;
  /** milliseconds of the answer through the endpoint; undefined = none */
  readonly endpointMs: number | undefined;
  /** its own API server, where it has one */
  readonly api: { readonly ready: boolean; readonly version: string | undefined } | undefined;
  /** by its haproxy: API server → UP, DOWN … */
  readonly balancer: ReadonlyMap<string, string>;
  /** its own member of etcd, by the port for metrics, which needs no API: bytes and quota, and whether it has a leader */
  readonly etcd: { readonly hasLeader: boolean; readonly bytes: number; readonly quota: number } | undefined;
  /** `restore`: begun by konverge and not ended */
  readonly unfinished: readonly string[];
  /** when the newest of the backups was made that it keeps itself */
  readonly backup: Date | undefined;
  /** the last that it began came to nothing */
  readonly backupFailed: boolean;
}

export interface HostProbeOptions {
  readonly vip: string;
  /** `https://HOST:PORT` of the load balancer */
  readonly endpoint: string;
  /** of this host's own API server; undefined = it is to have none */
  readonly api: string | undefined;
  /** where haproxy tells of itself */
  readonly livenessPort: number;
}

// kubectl is the HTTP client that is certainly there.
const ask = sh`${defineCurlAsKubelet}
ask() {
  server=$1 path=$2 conf=$3
  peek "$server$path" && return
  timeout ${scaledTimeout(8)} kubectl --kubeconfig "$conf" --server "$server" --request-timeout=${scaledTimeout(5)}s get --raw "$path" 2>/dev/null </dev/null
}
ms() { read -r up _ </proc/uptime; echo "\${up%.*}\${up#*.}0"; }`;

/** One script that only reads; every answer is a line of its own. */
export function hostStatusProbe({ vip, endpoint, api, livenessPort }: HostProbeOptions): Probe<HostStatus> {
  const local = (port: number): string => `http://127.0.0.1:${port}`;
  return {
    script: sh`${ask}
echo "tracking $(chronyc -c tracking 2>/dev/null)"
ip -o addr show to ${`${vip}/32`} | grep -q . && echo vip
for f in ${markerDir}/*.unfinished; do [ ! -e "$f" ] || basename "$f" .unfinished | sed 's/^/unfinished /'; done
echo "backup $(ls ${scheduledBackupDir} 2>/dev/null | tail -n 1)"
! systemctl is-failed --quiet konverge-backup.service 2>/dev/null || echo backup-failed
command -v kubectl >/dev/null 2>&1 || exit 0
echo "kubelet $(systemctl is-active kubelet 2>/dev/null)"
echo "version $(kubelet --version 2>/dev/null)"
conf=${adminConf}; [ -f "$conf" ] || conf=${kubeletConf}
began=$(ms); [ -z "$(ask ${endpoint} /readyz "$conf")" ] || echo "endpoint $(($(ms) - began))"
${api === undefined ? sh`exit 0` : sh`:`}
echo "api $(ask ${api ?? ''} /readyz "$conf")"
echo "serves $(ask ${api ?? ''} /version "$conf" | tr -d '\n')"
ask ${local(livenessPort)} '/stats;csv' /dev/null | sed -n 's/^apiservers,/backend /p'
ask ${local(2381)} /metrics /dev/null |
  grep -E '^(etcd_server_has_leader|etcd_mvcc_db_total_size_in_bytes|etcd_server_quota_backend_bytes) '
exit 0`,
    parse: (out) => parseLook(out.toString('utf8'), api !== undefined),
  };
}

function parseLook(text: string, hasApi: boolean): HostStatus {
  const said = text.split('\n').map((line) => {
    const at = line.indexOf(' ');
    return at < 0 ? { word: line, rest: '' } : { word: line.slice(0, at), rest: line.slice(at + 1).trim() };
  });
  const one = (word: string): string | undefined => said.find((line) => line.word === word)?.rest;
  const all = (word: string): readonly string[] => said.filter((line) => line.word === word).map(({ rest }) => rest);
  // chronyc(1): reference, address, stratum, time of the last measurement, how far the system clock is off in seconds, …
  const [reference = '', , stratum = '', , offset = ''] = one('tracking')?.split(',') ?? [];
  const leader = one('etcd_server_has_leader');
  const endpoint = one('endpoint');
  return {
    kubelet: one('kubelet') === 'active' ? 'active' : 'inactive',
    version: /v(\d[\d.]+)/.exec(one('version') ?? '')?.[1],
    clockMs: offset === '' ? undefined : Math.abs(Number(offset)) * 1000,
    synchronised: reference !== '' && reference !== '00000000' && reference !== '7F7F0101' && stratum !== '0',
    holdsVip: one('vip') !== undefined,
    endpointMs: endpoint === undefined ? undefined : Number(endpoint),
    api: hasApi
      ? { ready: one('api') === 'ok', version: /"gitVersion": *"v([\d.]+)/.exec(one('serves') ?? '')?.[1] }
      : undefined,
    balancer: new Map(all('backend').flatMap(backendState)),
    etcd:
      leader === undefined
        ? undefined
        : {
            hasLeader: Number(leader) === 1,
            bytes: Number(one('etcd_mvcc_db_total_size_in_bytes')),
            quota: Number(one('etcd_server_quota_backend_bytes')),
          },
    unfinished: all('unfinished'),
    backup: parseBackupTime(one('backup') ?? ''),
    backupFailed: one('backup-failed') !== undefined,
  };
}

/** haproxy's CSV after the name of the backend: the 18th column is the state. The last row is their sum. */
function backendState(row: string): readonly (readonly [string, string])[] {
  const cells = row.split(',');
  const [name = ''] = cells;
  return name === 'BACKEND' ? [] : [[name, cells[16] ?? '']];
}
