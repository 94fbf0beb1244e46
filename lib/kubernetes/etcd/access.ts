import type { ExternalEtcd } from '../kubeadm/settings.ts';

/** What etcdctl shows of itself, and to whom: the member of this host, or where etcd is external each in turn. */
export function etcdClientOptions(external: ExternalEtcd | undefined): {
  readonly endpoints: readonly string[];
  readonly flags: readonly string[];
} {
  const pki = '/etc/kubernetes/pki/etcd';
  const { endpoints, caFile, certFile, keyFile } = external ?? {
    endpoints: ['https://127.0.0.1:2379'],
    caFile: `${pki}/ca.crt`,
    certFile: `${pki}/healthcheck-client.crt`,
    keyFile: `${pki}/healthcheck-client.key`,
  };
  return { endpoints, flags: [`--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`] };
}
