import { parseDuration } from '../../../../kube/api/component-config.ts';
import { kubeadmEtcdMinor, parseEtcdTag } from '../../../../kube/etcd/versions.ts';
import { nameTable, type ValueType } from '../../../../kube/kubeadm/name-table.ts';
import type { Problem } from '../../../../lib/index.ts';
import { at, error, hasError, note } from '../../../core/problems.ts';
import { asNote, between, each, oneOf, type Rules, satisfying, tlsCiphers } from '../../../core/rules.ts';
import { toNumber } from '../../../core/values.ts';
import type { ClusterVars } from '../../../vars.ts';
import type { Vocabulary } from './fields.ts';
import { checkFlags, type FlagSet } from './flags.ts';
import { builtInVolume, checkFileFlags } from './volumes.ts';

/** The flags of etcd 3.4 to 3.7, from etcdmain/config.go and embed/config.go in its release branches. */
export const etcdFlags: Vocabulary<ValueType> = {
  what: 'a flag of etcd',
  newest: 7,
  names: nameTable<ValueType>({
    text: `advertise-client-urls auth-token auto-compaction-mode auto-compaction-retention
    backend-bbolt-freelist-type>=5 cert-file cipher-suites client-cert-allowed-hostname client-cert-file>=5
    client-crl-file client-key-file>=5 cluster-active-size cluster-remove-delay cluster-sync-interval config
    config-file cors data-dir discovery<7 discovery-cacert>=6 discovery-cert>=6 discovery-endpoints>=6
    discovery-fallback discovery-key>=6 discovery-password>=6 discovery-proxy<7 discovery-srv
    discovery-srv-name discovery-token>=6 discovery-user>=6 distributed-tracing-address>=6
    distributed-tracing-instance-id>=6 distributed-tracing-service-name>=6
    experimental-backend-bbolt-freelist-type<5 experimental-distributed-tracing-address>=5<7
    experimental-distributed-tracing-instance-id>=5<7 experimental-distributed-tracing-service-name>=5<7
    experimental-enable-v2v3<6 feature-gates>=6 force host-whitelist initial-advertise-peer-urls
    initial-cluster initial-cluster-state initial-cluster-token key-file listen-client-http-urls
    listen-client-urls listen-metrics-urls listen-peer-urls log-format>=6 log-level log-output<5 log-outputs
    log-package-levels<5 log-rotation-config-json>=5 logger max-concurrent-streams max-result-buffer
    max-retry-attempts metrics name peer-cert-allowed-cn peer-cert-allowed-hostname peer-cert-file
    peer-client-cert-file>=5 peer-client-key-file>=5 peer-crl-file peer-election-timeout
    peer-heartbeat-interval peer-key-file peer-trusted-ca-file proxy<6 retry-interval snapshot
    tls-max-version tls-min-version trusted-ca-file v v2-deprecation>=5 vv wal-dir`,
    integer: `auth-token-ttl backend-batch-limit bcrypt-cost bootstrap-defrag-threshold-megabytes>=6
    compaction-batch-limit>=6 distributed-tracing-sampling-rate>=6 election-timeout
    experimental-bootstrap-defrag-threshold-megabytes>=5<7 experimental-compaction-batch-limit<7
    experimental-distributed-tracing-sampling-rate>=5<7 experimental-snapshot-catchup-entries>=5<7
    heartbeat-interval max-learners>=6 max-request-bytes max-snapshots max-txn-ops max-wals
    proxy-dial-timeout<6 proxy-failure-wait<6 proxy-read-timeout<6 proxy-refresh-interval<6
    proxy-write-timeout<6 quota-backend-bytes self-signed-cert-validity>=5 snapshot-catchup-entries>=6
    snapshot-count`,
    boolean: `auto-tls client-cert-auth debug<5 discovery-insecure-skip-tls-verify>=6 discovery-insecure-transport>=6
    enable-distributed-tracing>=6 enable-grpc-gateway enable-log-rotation>=5 enable-pprof enable-v2<6
    experimental-compact-hash-check-enabled>=5<7 experimental-enable-distributed-tracing>=5<7
    experimental-enable-lease-checkpoint<7 experimental-enable-lease-checkpoint-persist<7
    experimental-initial-corrupt-check<7 experimental-memory-mlock>=5<7
    experimental-peer-skip-client-san-verification<7 experimental-stop-grpc-service-on-defrag>=5<7
    experimental-txn-mode-write-with-shared-buffer>=5<7 force-new-cluster initial-election-tick-advance
    memory-mlock>=6 next-cluster-version-compatible<5 peer-auto-tls peer-client-cert-auth
    peer-skip-client-san-verification>=6 pre-vote socket-reuse-address>=5 socket-reuse-port>=5
    strict-reconfig-check unsafe-no-fsync version`,
    duration: `backend-batch-interval compact-hash-check-time>=6 compaction-sleep-interval>=6 corrupt-check-time>=6
    discovery-dial-timeout>=6 discovery-keepalive-time>=6 discovery-keepalive-timeout>=6
    discovery-request-timeout>=6 downgrade-check-time>=6 experimental-compact-hash-check-time>=5<7
    experimental-compaction-sleep-interval>=5<7 experimental-corrupt-check-time<7
    experimental-downgrade-check-time>=5<7 experimental-warning-apply-duration<7
    experimental-warning-unary-request-duration>=6<7 experimental-watch-progress-notify-interval<7
    grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout raft-read-timeout>=5
    raft-write-timeout>=5 warning-apply-duration>=6 warning-unary-request-duration>=6
    watch-progress-notify-interval>=6`,
  }),
};

// etcd's rules: Config.Validate in embed/config.go.
const rules: Rules = {
  'auto-compaction-mode': oneOf('periodic revision'),
  'auto-compaction-retention': satisfying(
    (text) => /^\d*$/.test(text) || parseDuration(text) !== undefined,
    'a number or a duration',
    'write hours or revisions as a number, or a duration such as 30m',
  ),
  'log-level': oneOf('debug info warn error dpanic panic fatal'),
  metrics: asNote(oneOf('basic extensive')),
  'cipher-suites': tlsCiphers,
  ...each('tls-min-version tls-max-version', oneOf('TLS1.2 TLS1.3', 'a TLS version of etcd')),
  'heartbeat-interval': between(1),
  'election-timeout': between(1, 50_000),
  'quota-backend-bytes': (value) =>
    toNumber(value) > 0 && toNumber(value) < 2 ** 26
      ? note('the cluster becomes read-only once its data exceeds this many bytes', 'write bytes: 8589934592 for 8 GiB')
      : undefined,
};

export const getStackedVersion = ({ kubeadm, versions }: ClusterVars): string =>
  parseEtcdTag(kubeadm.etcdImage.imageTag) ?? kubeadmEtcdMinor(versions.kubernetes);

/** Checks the extra flags of an etcd member. */
export function checkEtcdFlags(vars: ClusterVars): readonly Problem[] {
  const isExternal = vars.cluster.etcd === 'external';
  const set = isExternal
    ? { path: ['etcd', 'extraArgs'], flags: vars.etcd.extraArgs, version: vars.versions.etcd }
    : { path: ['kubeadm', 'etcdExtraArgs'], flags: vars.kubeadm.etcdExtraArgs, version: getStackedVersion(vars) };
  const basic = checkFlags(etcdFlags, set, rules);
  if (hasError(basic)) return basic;
  if (isExternal) return [...basic, ...checkTls(set)];
  const builtIn = [
    builtInVolume('etcd-data', vars.etcd.dataDir, false),
    builtInVolume('etcd-certs', '/etc/kubernetes/pki/etcd', false),
  ];
  const files = checkFileFlags(set, { path: [], extra: [], builtIn, optional: [] });
  return [...basic, ...checkTls(set), ...checkElection(set), ...files];
}

const checkTls = ({ path, flags }: FlagSet): readonly Problem[] =>
  at(
    [...path, 'cipher-suites'],
    flags['tls-min-version'] === 'TLS1.3' &&
      (flags['cipher-suites'] ?? '') !== '' &&
      error('cannot be set when only TLS 1.3 is enabled', 'remove it'),
  );

function checkElection({ path, flags }: FlagSet): readonly Problem[] {
  const { 'heartbeat-interval': heartbeat = '100', 'election-timeout': election = '1000' } = flags;
  const flag = flags['heartbeat-interval'] === undefined ? 'election-timeout' : 'heartbeat-interval';
  const message = `an election timeout of ${election} ms is less than five heartbeats of ${heartbeat} ms`;
  const fix = 'set election-timeout to ten times heartbeat-interval';
  return at([...path, flag], toNumber(election) < 5 * toNumber(heartbeat) && error(message, fix));
}
