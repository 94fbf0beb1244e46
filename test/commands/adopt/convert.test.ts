import { assert, expect, it } from 'vitest';
import { adoptPlaybook } from '../../../commands/adopt/index.ts';
import { staticPodManifestPath } from '../../../kube/control-plane/static-pod.ts';
import type { Step } from '../../../lib/index.ts';
import { refused, tasks } from '../../../lib/index.ts';
import { createCluster } from '../../../lib/internal.ts';
import { fakeHosts } from '../../../lib/testing/test-hosts.ts';
import { site } from '../../../playbooks/site.ts';
import { drainOutput } from '../../support/drain-outputs.ts';
import { answerBeforeChanges } from '../../support/kubernetes-hosts.ts';
import { withOpenssl } from '../../support/node-roles.ts';
import { discoverStub, stubCluster, stubKubespray } from './stub-cluster.ts';

/** The order of the steps and their rollbacks, on fake hosts. The roles that the steps use are stubs that only record their names. */
async function prepare({ vars = {}, failingRole = '', stub = stubKubespray(), hasSecondControlPlane = false } = {}) {
  const { inventory } = await discoverStub(stub, vars);
  const outputs = {
    ...stub.outputs,
    'api-state': 'api ready\nconfigured',
    'static-pod-damage': '',
    'api-server-certificate': '',
    cordon: '\t',
    'drain-state': drainOutput(),
    'dns-placement': '',
    'empty-cgroups': '',
    'etcd-state': '',
    'static-pod-manifest': '',
  };
  const log: string[] = [];
  const reply = (_host: string, script: string) => {
    log.push(script);
    return script.includes('# probe drain-state') ? drainOutput() : '';
  };
  const cp = inventory.hosts.find(({ name }) => name === 'cp') ?? assert.fail();
  const others = hasSecondControlPlane ? [{ ...cp, name: 'cp2', address: '10.0.0.3' }] : [];
  const hosts = fakeHosts({
    hosts: [...inventory.hosts, ...others],
    answer: withOpenssl(answerBeforeChanges(outputs)),
    reply,
  });
  const playbook = adoptPlaybook(site);
  const plays = playbook.build(createCluster(inventory, playbook.optional));
  const use = async ({ role }: Step) => {
    log.push(`role ${role}`);
    if (role === failingRole) throw refused(`${role} failed`);
  };
  function run(title: string, on: string, check = false) {
    const step = plays.find((each) => each.title === title)?.steps[0] ?? expect.unreachable(title);
    const prepared = step.prepare(
      inventory.hosts.find(({ name }) => name === on) ?? expect.unreachable(on),
      inventory.hosts,
    );
    return hosts.run(
      tasks('test', (context) => prepared.run({ ...context, use })),
      on,
      { check },
    );
  }
  return { run, plays, inventory, text: () => log.join('\n') };
}

it('converts the runtime, the kubelet and then the proxy of a worker, without a drain', async () => {
  const { run, text } = await prepare();
  await run('Adopt workers', 'worker');
  expect(text()).toMatch(
    /echo converting.*role containerd.*role kube-packages.*restart kubelet.*nat -I OUTPUT.*ss -Hltnp.*role local-haproxy.*nat -D OUTPUT.*rm -f .*adopt\.unfinished/s,
  );
  expect(text()).not.toContain('"unschedulable":true');
});

it("takes over the previous files without the project's takeOver", async () => {
  const { plays, inventory } = await prepare();
  const cp = inventory.hosts.find(({ name }) => name === 'cp') ?? assert.fail();
  const step = plays.flatMap(({ steps }) => steps).find(({ role }) => role === 'containerd') ?? assert.fail();
  expect(cp.vars.takeOver).not.toBe(true);
  expect(step.prepare(cp, inventory.hosts).vars).toMatchObject({ takeOver: true });
});

it('drains a node first if its runtime gets another version', async () => {
  const { run, text } = await prepare({ vars: { versions: { containerd: '2.2.7' } } });
  await run('Adopt workers', 'worker');
  expect(text()).toMatch(/"unschedulable":true.*role containerd/s);
});

it.each([
  ['containerd', 'Adopt workers', 'worker', /before-adopt\/runtime && find.*restart containerd.service$/s],
  ['kube-packages', 'Adopt workers', 'worker', /before-adopt\/kubelet && find.*restart kubelet.service$/s],
  ['etcd', 'Adopt external etcd', 'cp', /before-adopt\/etcd && find.*restart etcd.service$/s],
])('restores the previous files and stops if %s fails', async (failingRole, title, on, last) => {
  const { run, text } = await prepare({ failingRole });
  await expect(run(title, on)).rejects.toThrow(`${failingRole} failed`);
  expect(text()).toMatch(last);
});

it('moves the certificates, and stores their directory and the endpoint', async () => {
  const { run, text } = await prepare();
  for (const title of ['Keep the previous files', 'Prepare control-plane nodes', "Update kubeadm's ConfigMaps"])
    await run(title, 'cp');
  expect(text()).toMatch(
    /mv -T.*ca-key\.pem.*konverge-encryption.*k8s-api\.internal:6444.*certificatesDir: \/etc\/kubernetes\/pki.*cluster-info.*role kube-proxy-config/s,
  );
});

it.each([
  ['with its API server behind an external load balancer', {}, 'etcd kube-apiserver'],
  [
    'with its API server after a crash left an interim manifest',
    { metadata: '  generateName: interim-0' },
    'etcd kube-apiserver',
  ],
  ['alone behind the haproxy that konverge drains', { endpoint: '' }, 'etcd'],
  ['alone on the only control-plane node', { hasSecondControlPlane: false }, 'etcd'],
  ['alone if the manifest of the API server has another indentation', { metadata: '    name: a' }, 'etcd'],
  ['alone if that manifest has a UID', { metadata: '  uid: a' }, 'etcd'],
  ['alone if that manifest begins with a short flag', { flag: '-v=4' }, 'etcd'],
])('restarts stacked etcd %s', async (_, differences, pods) => {
  const defaults = { endpoint: '10.0.0.9:6443', hasSecondControlPlane: true, metadata: '  name: a', flag: '--v=4' };
  const { endpoint, hasSecondControlPlane, metadata, flag } = { ...defaults, ...differences };
  const stub = stubCluster();
  stub.stored.controlPlaneEndpoint = endpoint;
  stub.setPod('kube-apiserver', [flag]);
  stub.cp.files[staticPodManifestPath('kube-apiserver')] += `metadata:\n${metadata}\n`;
  const { run, text } = await prepare({ stub, hasSecondControlPlane });

  await run('Adopt control-plane nodes', 'cp');

  expect(/^replace_static_pods '' (.*)$/m.exec(text())?.[1]).toBe(pods);
});

it('never starts an API server without the keys that it has now', async () => {
  const { run } = await prepare({ vars: { security: { encryption: false } } });
  await expect(run('Prepare control-plane nodes', 'cp')).rejects.toThrow('would lose the keys');
});

it('does not let a role of site, selected by its tag, change a foreign host', async () => {
  const { run, text } = await prepare();
  await run('Install the container runtime', 'worker', true);
  await expect(run('Install the container runtime', 'worker')).rejects.toThrow('has not been adopted');
  expect(text()).toBe('');
});

it('repairs no drift, even in a project that has kubeadm.repairDrift', async () => {
  const { plays, inventory } = await prepare({ vars: { kubeadm: { repairDrift: true } } });
  const host = inventory.hosts.find(({ name }) => name === 'cp') ?? assert.fail();
  const steps = plays.flatMap((each) => each.steps);
  for (const name of ['kubeadm-files', 'kubelet-config', 'kubeadm-objects', 'kube-proxy-config']) {
    const step = steps.find(({ role }) => role === name);
    expect(step?.prepare(host, inventory.hosts).vars).toMatchObject({ repairDrift: false });
  }
});
