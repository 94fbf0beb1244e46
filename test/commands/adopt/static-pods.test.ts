import { expect, test } from 'vitest';
import { adoptionGuard } from '../../../commands/adopt/guard.ts';
import { kubeVipManifest, plainManifest } from '../../support/static-pod-manifests.ts';
import { discoverStub, type StubCluster, stubCluster } from './stub-cluster.ts';

const path = '/etc/kubernetes/manifests/kube-vip.yml';

function clusterWith(manifest: string) {
  const cluster = stubCluster();
  cluster.cp.files[path] = manifest;
  return cluster;
}

async function refusals(cluster: StubCluster, vars = {}, accepted: string[] = [], edit = () => {}) {
  const { hosts } = (await discoverStub(cluster, vars)).inventory;
  edit();
  return (await adoptionGuard(accepted).check({ hosts, read: cluster.read })).map(({ message }) => message);
}

test.each([
  [
    'nothing of its host',
    kubeVipManifest({ bgp_peerpass: '', bgp_peers: '10.0.0.7:65000::false' }),
    'group_vars/control-plane',
  ],
  ['the name of its host', kubeVipManifest({ vip_nodename: 'cp' }), 'host_vars/cp'],
  ['the address of its host', kubeVipManifest({ bgp_routerid: '10.0.0.1' }), 'host_vars/cp'],
  ['super-admin.conf', kubeVipManifest().replace(' path: /etc/kubernetes/', '$&super-'), 'host_vars/cp'],
])('a manifest with %s is discovered byte for byte, and adopt accepts it', async (_, manifest, file) => {
  const cluster = clusterWith(`# A comment.\n${manifest}`);
  const { vars, inventory, obstacles, notes } = await discoverStub(cluster);
  expect(vars.get(`${file}.yaml`)).toHaveProperty('staticPods');
  expect(inventory.hosts.map((host) => host.vars.staticPods)).toEqual([
    { 'kube-vip.yml': cluster.cp.files[path] },
    undefined,
  ]);
  expect(notes.join().includes('staticPods.kube-vip.yml is in host_vars')).toBe(file.startsWith('host'));
  expect([...obstacles, ...(await refusals(cluster))]).toEqual([]);
});

test('a pod of every node is set for both groups', async () => {
  const cluster = clusterWith(plainManifest());
  cluster.worker.files[path] = plainManifest();
  const { vars } = await discoverStub(cluster);
  const files = [...vars].filter(([, content]) => JSON.stringify(content).includes('staticPods'));
  expect(files.map(([name]) => name)).toEqual(['group_vars/control-plane.yaml', 'group_vars/workers.yaml']);
});

test.each([
  kubeVipManifest({ bgp_peerpass: 'sesame' }),
  kubeVipManifest({ bgp_peers: '10.0.0.7:65000::false,[fd00::7]:65000:sesame:false' }),
  plainManifest('agent', { containers: [{ name: 'a', image: 'a', args: ['--token', 'sesame'] }] }),
  `${plainManifest()}# password: sesame\n`,
])('a manifest with a secret stays out of the project, and adopt asks for it (%#)', async (manifest) => {
  const cluster = clusterWith(manifest);
  const { text } = await discoverStub(cluster);
  expect(text).toContain('may hold a secret');
  expect(text).not.toContain('sesame');
  expect(await refusals(cluster)).toEqual([expect.stringContaining('the vars lack the static pod')]);
  expect(await refusals(cluster, {}, ['kube-vip.yml'])).toEqual([]);
});

test('adopt refuses vars that would change a pod', async () => {
  const cluster = clusterWith(kubeVipManifest());
  const edit = () => void (cluster.cp.files[path] = kubeVipManifest({ port: '8443' }));
  expect(await refusals(cluster, {}, [], edit)).toEqual([`the vars would change the static pod ${path}`]);
});

test("a copy of kubeadm's manifest is not discovered", async () => {
  const { obstacles, text } = await discoverStub(clusterWith(plainManifest('kube-apiserver')));
  expect(obstacles.join()).toContain('kube-system/kube-apiserver is a pod of kubeadm');
  expect(text).not.toContain('staticPods:');
});
