import { nameTable, type ValueType } from '../../../kube/kubeadm/name-table.ts';
import type { Vocabulary } from './names.ts';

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
