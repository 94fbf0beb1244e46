import { caFiles, memberFiles } from '../../kube/etcd/external/paths.ts';
import type { EtcdVars } from '../../kube/etcd/external/vars.ts';
import { clientUrl, etcdPeerUrl } from '../../kube/etcd/members.ts';
import type { HostView } from '../../lib/index.ts';

type Host = Pick<HostView, 'name' | 'address'>;
type FlagVars = Pick<
  EtcdVars,
  'dataDir' | 'heartbeatInterval' | 'electionTimeout' | 'quota' | 'snapshotCount' | 'extraArgs'
>;

/**
 * Returns etcd's flags except the `initial-*` ones. Those are kept in a separate file, because they change with every
 * new member and are ignored once the member has data. See https://etcd.io/docs/v3.5/op-guide/configuration/
 */
export const memberFlags = (host: Host, vars: FlagVars): readonly string[] =>
  Object.entries({ ...managedFlags(host, vars), ...vars.extraArgs }).map(([flag, value]) => `--${flag}=${value}`);

function managedFlags({ name, address }: Host, vars: FlagVars): Readonly<Record<string, string>> {
  return {
    name,
    'data-dir': vars.dataDir,
    'listen-client-urls': [address, '127.0.0.1'].map(clientUrl).join(','),
    'advertise-client-urls': clientUrl(address),
    'listen-peer-urls': etcdPeerUrl(address),
    // Plain HTTP on loopback only, as kubeadm configures it.
    'listen-metrics-urls': 'http://127.0.0.1:2381',
    'cert-file': memberFiles.certFile,
    'key-file': memberFiles.keyFile,
    'trusted-ca-file': caFiles.certFile,
    'client-cert-auth': 'true',
    'peer-cert-file': memberFiles.certFile,
    'peer-key-file': memberFiles.keyFile,
    'peer-trusted-ca-file': caFiles.certFile,
    'peer-client-cert-auth': 'true',
    'heartbeat-interval': String(vars.heartbeatInterval),
    'election-timeout': String(vars.electionTimeout),
    'quota-backend-bytes': String(vars.quota * 1024 * 1024),
    'snapshot-count': String(vars.snapshotCount),
    logger: 'zap',
  };
}

/** Lists the flags that extraArgs must not set. */
export const reservedEtcdFlags = (host: Host, vars: EtcdVars): readonly string[] => [
  ...Object.keys(managedFlags(host, vars)).filter((flag) => flag !== 'listen-metrics-urls' && flag !== 'logger'),
  'config-file',
  'initial-cluster',
  'initial-cluster-state',
  'initial-cluster-token',
  'initial-advertise-peer-urls',
  'force-new-cluster',
];
