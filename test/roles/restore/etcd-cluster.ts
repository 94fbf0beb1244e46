import type { Session } from '../../../lib/connection/session.ts';
import { etcd } from '../../../roles/etcd/index.ts';
import { etcdClient } from '../../../roles/etcd-client/index.ts';
import { createEtcdHosts, serveEtcdRelease } from '../../support/etcd-hosts.ts';

// Shared with test/faults/etcd-restore.servers.test.ts.

const clientFiles = {
  caFile: '/etc/kubernetes/etcd-client/ca.crt',
  certFile: '/etc/kubernetes/etcd-client/client.crt',
  keyFile: '/etc/kubernetes/etcd-client/client.key',
};
export const clusterId = '3f2a9c1e';
// A kubectl stub that reports a ready API server and the UID of kube-system. The API is not under test.
const controlPlane = `mkdir -p /usr/local/bin /etc/kubernetes/pki /etc/kubernetes/manifests
echo authority >/etc/kubernetes/pki/ca.crt
touch /etc/kubernetes/admin.conf
printf '#!/bin/sh\ncase "$*" in *metadata.uid*) echo ${clusterId}-0000 ;; *) echo ok ;; esac\n' >/usr/local/bin/kubectl && chmod +x /usr/local/bin/kubectl`;

/** Creates hosts that run external etcd. `e` is an etcdctl command for mn01 that contacts all members. */
export async function createCluster(hosts: readonly string[], wrap?: (session: Session) => Session) {
  const source = await serveEtcdRelease();
  const cluster = await createEtcdHosts(hosts, [], wrap);
  for (const name of hosts) await cluster.run(etcd({ version: '3.4.23', source, token: 'lab' }), name);
  const { sh } = cluster.host('mn01');
  await sh(controlPlane);
  await cluster.run(etcdClient({ source, ...clientFiles }), 'mn01');
  const endpoints = cluster.inventory.map(({ address }) => `https://${address}:2379`);
  const e = `etcdctl --command-timeout=30s --endpoints=${endpoints.join(',')} --cacert=${clientFiles.caFile} --cert=${clientFiles.certFile} --key=${clientFiles.keyFile}`;
  return { cluster, source, sh, e, externalEtcd: { endpoints, ...clientFiles } };
}
