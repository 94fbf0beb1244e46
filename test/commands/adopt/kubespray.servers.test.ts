import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sh } from '../../../lib/index.ts';
import { kubernetes } from '../../lab/layout.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { kubesprayCheckout, listReleases, unpackRelease } from './kubespray-files.ts';
import { sandboxCluster } from './sandbox-cluster.ts';

let server: ApiServer;

/** Runs the programs that Kubespray would run on the rendered files. */
async function buildCluster(tag: string, isHardened: boolean) {
  const release = await unpackRelease(tag);
  // A release that is newer than the lab's programs also supports the previous minor versions.
  const version = kubernetes.older.find((each) => each.startsWith(`${release.minor}.`)) ?? kubernetes.default;
  const filesOf = await release.render(isHardened ? release.hardening : '{}', version);
  const cluster = await sandboxCluster(server, version);
  const { cp, worker } = cluster;
  // The hardening guide of 2.28 has a stacked etcd.
  const hasEtcdService = '/etc/etcd.env' in filesOf('cp');
  for (const name of ['cp', 'worker', 'member'] as const) {
    for (const [path, text] of Object.entries(filesOf(name))) await cluster[name].put(path, text, 0o755);
    if (!hasEtcdService) continue;
    await cluster[name].run(sh`mkdir -p /var/lib/etcd/member
MASTERS=${name} HOSTS=${name === 'cp' ? name : ''} /etc/ssl/etcd/make-ssl-etcd.sh -f /etc/ssl/etcd/openssl.conf -d /etc/ssl/etcd/ssl`);
  }
  await cp.run(sh`mkdir -p /etc/kubernetes/ssl && ln -s ssl /etc/kubernetes/pki`);
  const phases = [
    'certs all',
    'kubeconfig all',
    'control-plane all',
    'etcd local',
    'upload-config all',
    'addon kube-proxy',
  ];
  await cluster.runKubeadm('/etc/kubernetes/kubeadm-config.yaml', phases);
  await cp.run(sh`kubectl create -f /etc/kubernetes/coredns-config.yml -f /etc/kubernetes/coredns-deployment.yml`);
  await worker.put('/etc/kubernetes/kubelet.conf', 'server: https://localhost:6443\n');
  const args = sh`$KUBE_LOG_LEVEL $KUBELET_ADDRESS $KUBELET_HOSTNAME $KUBELET_ARGS $KUBELET_VOLUME_PLUGIN $KUBELET_CLOUDPROVIDER`;
  for (const host of [cp, worker]) await host.startKubelet('/etc/kubernetes/kubelet.env', args);
  return { ...cluster, hasEtcdService };
}

describe.runIf(kubesprayCheckout !== undefined)('the files of the Kubespray in KONVERGE_KUBESPRAY', () => {
  beforeAll(async () => {
    server = await startApiServer();
  });
  afterAll(() => server.stop());

  const releases = kubesprayCheckout === undefined ? ['v2.28 and later'] : listReleases();
  const cases = releases.flatMap((tag) => ['default', 'hardened'].map((settings) => ({ tag, settings })));

  it.each(cases)(
    '$tag with $settings settings: nothing is lost without a refusal',
    { timeout: 600_000 },
    async ({ tag, settings }) => {
      const cluster = await buildCluster(tag, settings === 'hardened');
      const { obstacles, inventory, listRefusals } = await cluster.discover();
      expect(obstacles).toEqual([]);
      expect(inventory.notes).toEqual([]);
      expect(await listRefusals()).toEqual([]);
      expect(inventory.hosts[0]?.vars).toMatchObject({
        ...(cluster.hasEtcdService && { etcd: { certificateDays: 36_500 } }),
        containerd: { limits: { MEMLOCK: 'infinity' } },
        coredns: { resources: { limits: { memory: '300Mi' } }, ...(tag.startsWith('v2.28.') && { onePerNode: true }) },
        kubeadm: { kubelet: { clusterDNS: ['169.254.25.10'] } },
        ...(settings === 'hardened' && { security: { encryption: true } }),
      });
    },
  );
});
