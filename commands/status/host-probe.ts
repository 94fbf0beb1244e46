import { parseRenewal, printRenewal, type Renewal } from '../../cluster/features/certificates/status.ts';
import { defineCurlAsKubelet, timedKubectl } from '../../kube/api/kubectl.ts';
import { parseBackupName } from '../../kube/backup/names.ts';
import { backupTimerFile, printNewestScheduledBackup } from '../../kube/backup/timer.ts';
import { readMetricsUrl } from '../../kube/etcd/database.ts';
import { isUnprotected } from '../../kube/etcd/protection.ts';
import { parseReport, type Report, reports } from '../../kube/host/report.ts';
import { parseSysctlConf, printSysctlConf, type SysctlConf } from '../../kube/host/sysctl-conf.ts';
import { adminConf, adoptMarker, kubeletConf, rotationMarker, runcPath } from '../../kube/paths.ts';
import { parseUnfinished, printUnfinished } from '../../kube/unfinished.ts';
import { parseRuntimeVersions, printRuntimeVersions, type RuntimeVersions } from '../../kube/upgrade/node-versions.ts';
import { concurrentProbe, type Probe, sh } from '../../lib/index.ts';
import { named, probeTimeout, timeoutExitCode } from '../../lib/internal.ts';
import type { PublicKey } from '../../lib/resources/packages/openpgp.ts';
import { parseRepositoryKey, printRepositoryKey } from './repository-key.ts';

/** The state of one host, read without depending on any other host. */
export interface HostStatus {
  readonly kubelet: 'active' | 'inactive';
  /** The version of the installed kubelet binary, if any. */
  readonly version: string | undefined;
  readonly runtime?: RuntimeVersions;
  /** The clock offset in milliseconds, or undefined if chrony is not running. */
  readonly clockMs: number | undefined;
  /** Whether chrony, or else another time service, is synchronized to a time server. */
  readonly synchronized: boolean;
  /** Set if chrony has not answered in time. */
  readonly isChronySilent?: true;
  readonly holdsVip: boolean;
  /** The response time of the API endpoint in milliseconds, or undefined if it did not respond. */
  readonly endpointMs: number | undefined;
  /** The local API server, on a control-plane node. */
  readonly api: { readonly ready: boolean; readonly version: string | undefined } | undefined;
  /** The state of each API server in the local haproxy, such as UP or DOWN. */
  readonly balancer: ReadonlyMap<string, string>;
  /** The local etcd member, read from its metrics port, which works without the API. */
  readonly etcd: { readonly hasLeader: boolean; readonly bytes: number; readonly quota: number } | undefined;
  /** Operations that konverge started and has not finished, such as `restore`. */
  readonly unfinished: readonly string[];
  /** The time of the newest scheduled backup on the host. */
  readonly backup: Date | undefined;
  /** When the backup timer was installed or last changed. */
  readonly backupTimerSince?: Date | undefined;
  /** Whether the last scheduled backup failed. */
  readonly backupFailed: boolean;
  /** The last step of `rotate-ca` that the host has finished. */
  readonly rotation?: string | undefined;
  /** Set if the stacked etcd member would start a new cluster after the loss of its data. */
  readonly isEtcdUnprotected?: true;
  readonly renewal?: Renewal | undefined;
  readonly sysctlConf?: SysctlConf;
  readonly repositoryKey?: readonly PublicKey[] | undefined;
}

export interface HostProbeOptions {
  readonly vip: string | undefined;
  /** The URL of the load balancer: `https://HOST:PORT`. Undefined if the host has no way to reach one. */
  readonly endpoint: string | undefined;
  /** The URL of the local API server, on a control-plane node. */
  readonly api: string | undefined;
  /** The port of haproxy's stats page, if konverge runs haproxy on the host. */
  readonly livenessPort: number | undefined;
}

// Falls back to kubectl, the only HTTP client that every node has.
const defineGet = sh`${defineCurlAsKubelet}
get() {
  server=$1 path=$2 conf=$3
  peek "$server$path" && return
  ${timedKubectl({ kubeconfig: sh`"$conf"`, seconds: 8, requestSeconds: 5 })} --server "$server" get --raw "$path" 2>/dev/null </dev/null
}
ms() { read -r up _ </proc/uptime; echo "\${up%.*}\${up#*.}0"; }`;

/** Reads the state of a host. The script prints one `KEY VALUE` line per result. Requests that may hang run side by side. */
export function hostStatusProbe({ vip, endpoint, api, livenessPort }: HostProbeOptions): Probe<HostStatus> {
  const local = (port: number): string => `http://127.0.0.1:${port}`;
  const script = sh`${defineGet}
tracking=$(${probeTimeout} chronyc -c tracking 2>/dev/null)
[ $? != ${timeoutExitCode} ] || echo 'chrony-silent yes'
echo "tracking $tracking"
command -v chronyc >/dev/null || echo "ntp $(${probeTimeout} timedatectl show --value -p NTPSynchronized 2>/dev/null)"
! ${isUnprotected} || echo 'unprotected yes'
${vip === undefined ? sh`` : sh`ip -o addr show to ${`${vip}/32`} | grep -q . && echo 'vip yes'`}
${printUnfinished}
[ ! -e ${rotationMarker} ] || echo "rotation $(tail -n 1 ${rotationMarker})"
echo "backup $(${printNewestScheduledBackup})"
[ ! -e ${backupTimerFile} ] || echo "backup-timer $(stat -c %Y ${backupTimerFile})"
! systemctl is-failed --quiet konverge-backup.service 2>/dev/null || echo 'backup-failed yes'
${printRenewal}
command -v kubectl >/dev/null 2>&1 || [ -e ${adoptMarker} ] || exit 0
echo "kubelet $(systemctl is-active kubelet 2>/dev/null)"
${printRepositoryKey}
${printSysctlConf}
echo "version $(kubelet --version 2>/dev/null)"
${printRuntimeVersions(runcPath)}
conf=${adminConf}; [ -f "$conf" ] || conf=${kubeletConf}
${endpoint === undefined ? sh`` : sh`{ start=$(ms); [ -z "$(get ${endpoint} /readyz "$conf")" ] || echo "endpoint $(($(ms) - start))"; } &`}
${livenessPort === undefined ? sh`` : sh`get ${local(livenessPort)} '/stats;csv' /dev/null | sed -n 's/^apiservers,/backend /p'`}
${api === undefined ? sh`wait; exit 0` : sh`:`}
echo "api $(get ${api ?? ''} /readyz "$conf")" &
echo "serves $(get ${api ?? ''} /version "$conf" | tr -d '\n')"
${readMetricsUrl}
[ -z "$metrics_url" ] || get "$metrics_url" /metrics /dev/null |
  grep -E '^(etcd_server_has_leader|etcd_mvcc_db_total_size_in_bytes|etcd_server_quota_backend_bytes) '
wait`;

  return {
    script: concurrentProbe(named('host-status', script)),
    parse(out) {
      const text = out.toString('utf8');
      return { ...parseHostStatus(parseReport(text), api !== undefined), runtime: parseRuntimeVersions(text) };
    },
  };
}

function parseHostStatus(report: Report, hasApi: boolean): HostStatus {
  const getValue = (key: string): string | undefined => report(key)[0]?.trim();
  // chronyc(1) tracking: reference ID, address, stratum, reference time, offset of the system clock in seconds, …
  const [reference = '', , stratum = '', , offset = ''] = getValue('tracking')?.split(',') ?? [];
  const leader = getValue('etcd_server_has_leader');
  const endpoint = getValue('endpoint');

  return {
    kubelet: getValue('kubelet') === 'active' ? 'active' : 'inactive',
    version: /v(\d[\d.]+)/.exec(getValue('version') ?? '')?.[1],
    clockMs: offset === '' ? undefined : Math.abs(Number(offset)) * 1000,
    synchronized: getValue('ntp') === 'yes' || (!['', '00000000', '7F7F0101'].includes(reference) && stratum !== '0'),
    ...(reports(report, 'chrony-silent') && { isChronySilent: true }),
    holdsVip: reports(report, 'vip'),
    endpointMs: endpoint === undefined ? undefined : Number(endpoint),
    api: hasApi
      ? { ready: getValue('api') === 'ok', version: /"gitVersion": *"v([\d.]+)/.exec(getValue('serves') ?? '')?.[1] }
      : undefined,
    balancer: new Map(report('backend').flatMap(parseBackendState)),
    etcd:
      leader === undefined
        ? undefined
        : {
            hasLeader: Number(leader) === 1,
            bytes: Number(getValue('etcd_mvcc_db_total_size_in_bytes')),
            quota: Number(getValue('etcd_server_quota_backend_bytes')),
          },
    unfinished: parseUnfinished(report),
    backup: parseBackupName(getValue('backup') ?? '')?.at,
    backupTimerSince: report('backup-timer').map((seconds) => new Date(Number(seconds) * 1000))[0],
    backupFailed: reports(report, 'backup-failed'),
    rotation: getValue('rotation')?.split(' ')[0],
    ...(reports(report, 'unprotected') && { isEtcdUnprotected: true }),
    renewal: parseRenewal(getValue('renewal')),
    ...(reports(report, 'sysctl-conf') && { sysctlConf: parseSysctlConf(report) }),
    repositoryKey: parseRepositoryKey(report),
  };
}

/** Parses a row of haproxy's stats CSV without its first column. The state is column 18; the row BACKEND is the total. */
function parseBackendState(row: string): readonly (readonly [string, string])[] {
  const cells = row.split(',');
  const [name = ''] = cells;
  return name === 'BACKEND' ? [] : [[name, cells[16] ?? '']];
}
