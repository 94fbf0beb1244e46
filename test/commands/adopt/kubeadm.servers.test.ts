import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sh } from '../../../lib/index.ts';
import { type ApiServer, installClusterPrograms, startApiServer } from '../../support/api-server.ts';
import { addresses, sandboxCluster } from './sandbox-cluster.ts';

let server: ApiServer;
beforeAll(async () => {
  server = await startApiServer();
});
afterAll(() => server.stop());

const version = '1.34.3';

const config = `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: ${addresses.cp} }
nodeRegistration: { name: cp, criSocket: "unix:///run/containerd/containerd.sock" }
patches: { directory: /etc/kubernetes/patches }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v${version}
encryptionAlgorithm: ECDSA-P256
networking: { podSubnet: 10.200.0.0/16, serviceSubnet: 10.96.0.0/16 }
`;

const patch = `spec:
  containers:
    - { name: kube-apiserver, resources: { requests: { memory: 1024Mi } }, env: [{ name: GOMEMLIMIT, value: 2GiB }] }
`;

/** Follows kubeadm's manual, with the unit of containerd's package. */
async function buildCluster() {
  const cluster = await sandboxCluster(server, version);
  const { cp, worker } = cluster;
  await cp.put('/etc/kubernetes/init.yaml', config);
  await cp.put('/etc/kubernetes/patches/kube-apiserver.yaml', patch);
  const phases = ['certs all', 'kubeconfig all', 'control-plane all', 'etcd local', 'kubelet-start'];
  await cluster.runKubeadm('/etc/kubernetes/init.yaml', [...phases, 'upload-config all', 'addon all']);
  for (const path of [
    '/etc/kubernetes/kubelet.conf',
    '/var/lib/kubelet/config.yaml',
    '/var/lib/kubelet/kubeadm-flags.env',
  ])
    await worker.put(path, (await cp.get(path)) ?? '');
  const unit = join((await installClusterPrograms()).etcd, '../../lib/systemd/system/containerd.service');
  for (const host of [cp, worker]) {
    await host.put('/etc/systemd/system/containerd.service', readFileSync(unit, 'utf8'));
    await host.run(sh`mkdir -p /etc/containerd
containerd config default | sed 's/SystemdCgroup = false/SystemdCgroup = true/' >/etc/containerd/config.toml`);
    await host.startKubelet(
      '/var/lib/kubelet/kubeadm-flags.env',
      sh`--kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS`,
    );
  }
  return cluster;
}

it('a cluster of kubeadm with patches has no difference until its objects are edited', async () => {
  const cluster = await buildCluster();
  const { obstacles, inventory, listRefusals } = await cluster.discover();
  expect(obstacles).toEqual([]);
  expect(inventory.hosts[0]?.vars.kubeadm.pods?.apiServer).toEqual({
    resources: { requests: { memory: '1Gi' } },
    env: { GOMEMLIMIT: '2GiB' },
  });

  const edit = (path: string, change: object) =>
    server.call('PATCH', path.replace('/SYSTEM/', '/namespaces/kube-system/'), change);
  const podSpec = (spec: object) => ({ spec: { template: { spec } } });
  await edit('/apis/apps/v1/SYSTEM/deployments/coredns', podSpec({ nodeSelector: { pool: 'dns' } }));
  await edit('/apis/apps/v1/SYSTEM/daemonsets/kube-proxy', podSpec({ terminationGracePeriodSeconds: 5 }));
  await edit('/api/v1/SYSTEM/services/kube-dns', { spec: { internalTrafficPolicy: 'Local' } });
  await edit('/api/v1/SYSTEM/configmaps/coredns', { data: { hosts: '10.0.0.9 db' } });
  await cluster.cp.run(sh`sed -i '/--enable-admission-plugins/d' /etc/kubernetes/manifests/kube-apiserver.yaml`);
  expect(await listRefusals()).toEqual([
    'cp: /etc/kubernetes/manifests/kube-apiserver.yaml would gain --enable-admission-plugins',
    'cp: the Deployment coredns would lose nodeSelector.pool in the next upgrade',
    'cp: the Service kube-dns would lose internalTrafficPolicy in the next upgrade',
    'cp: the ConfigMap coredns would lose hosts in the next upgrade',
    'cp: the DaemonSet kube-proxy would lose terminationGracePeriodSeconds (5) in the next upgrade',
  ]);
}, 300_000);
