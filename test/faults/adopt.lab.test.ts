/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [commands/adopt, commands/init, kube/control-plane, playbooks/adopt.ts, playbooks/init.ts, roles/cni-plugins,
   roles/containerd, roles/control-plane-config, roles/crictl, roles/plugin-preflight, roles/runc]
proves:
  Adoption of a kubeadm cluster without an endpoint: cluster with stubs
*/

import { expect, it } from 'vitest';
import { parseFields } from '../../commands/adopt/read/api.ts';
import { replacedFilesDir } from '../../kube/paths.ts';
import {
  addVars,
  adoptUnderLoad,
  discoverProject,
  readProjectFile,
  startWorkload,
  withoutChanges,
} from '../e2e/adoption.ts';
import { kubectlIn, nodeStates } from '../e2e/cluster.ts';
import { buildWithKubeadm, expectOwnFlags, ownPodSettings } from '../e2e/plain-kubeadm.ts';
import { expectNoChanges, konverge, tryKonverge } from '../e2e/project.ts';
import { ssh } from '../e2e/site.ts';
import { mirroredContainerd } from '../lab/releases.ts';
import type { Shape } from '../lab/shape.ts';

const [controlPlane, worker] = ['mn02', 'mn03'] as const;
const shape: Shape = { controlPlane: [controlPlane], workers: [worker] };

it('kubeadm builds a cluster, whose API server is patched and then edited by hand', async () => {
  await buildWithKubeadm(shape, 'aescbc');
  startWorkload(shape);
  expectOwnFlags(shape);
});

it('init --from writes the settings of the cluster, and no key', async () => {
  const output = await discoverProject(shape);
  expect(output).not.toContain('--accept');
  expect(output).toContain('/etc/kubernetes/own/encryption.yaml (--encryption-provider-config) stays on the host');
  const text = readProjectFile('group_vars/all.yaml');
  expect(parseFields(text)).toMatchObject({
    cluster: { podSubnet: '10.200.0.0/16', serviceSubnet: '10.96.0.0/12' },
    network: { plugin: 'none' },
    containerd: {
      registries: { 'mirror:5000': { mirrors: ['http://mirror:5000'] } },
      extra: expect.stringContaining('max_concurrent_downloads = 7'),
    },
    kubeadm: {
      apiServerExtraArgs: { 'oidc-client-id': 'kubernetes' },
      kubeletExtraArgs: { 'max-pods': '77' },
      pods: { apiServer: ownPodSettings },
    },
  });
  expect(text).not.toContain('aescbc');
  // Another version of containerd needs a drain.
  addVars({ versions: { containerd: mirroredContainerd('1.7') } });
});

it('adopt refuses an unknown static pod and a lost flag, and changes nothing', async () => {
  const manifest = '/etc/kubernetes/manifests/mine.yaml';
  ssh(worker, `touch ${manifest}`);
  const { code, failures } = await withoutChanges(shape, () =>
    tryKonverge('adopt', '--json', '-e', 'kubeadm.apiServerExtraArgs.oidc-client-id=other'),
  );
  ssh(worker, `rm ${manifest}`);
  expect(code).toBe(2);
  expect(failures.map((failure) => /--accept [\w.-]+/.exec(JSON.stringify(failure))?.[0])).toEqual([
    '--accept kubeadm.apiServerExtraArgs.oidc-client-id',
    '--accept mine.yaml',
  ]);
});

it('adopt --check names an unknown line in a file that would be replaced, without its secret', () => {
  const lines = {
    '/lib/systemd/system/containerd.service': '[Service]\nEnvironment=API_TOKEN=hunter2',
    '/etc/default/kubelet': 'GOGC=50',
    '/var/lib/kubelet/kubeadm-flags.env': 'KUBELET_OWN_ARGS=--provider-id=hunter2',
  };
  for (const [path, line] of Object.entries(lines))
    ssh(worker, `cp -p ${path} ${path}.saved && cat >>${path}`, `${line}\n`);
  const { code, stdout } = tryKonverge('adopt', '--check', '--json');
  for (const path of Object.keys(lines)) ssh(worker, `mv ${path}.saved ${path}`);
  expect(code).toBe(2);
  for (const text of [
    'containerd.service would lose Environment.API_TOKEN',
    'kubelet would lose Environment.GOGC',
    'kubeadm-flags.env would lose --provider-id',
  ])
    expect(stdout).toContain(text);
  expect(stdout).not.toContain('hunter2');
});

it('adopt --check lists what stays, is replaced and restarts, and changes nothing', async () => {
  const { stdout, stderr } = await withoutChanges(shape, () => konverge('adopt', '--check'));
  for (const text of [
    'stay: the Node',
    'remove the package containerd',
    'restart the kubelet',
    'static-pod kube-apiserver',
    `drain ${worker}`,
  ])
    expect(stdout + stderr).toContain(text);
});

it('adopt converts both nodes although it is killed, and keeps the flags and the patch', async () => {
  await adoptUnderLoad(shape, ['runtime without packages']);
  expectOwnFlags(shape);
  expect(kubectlIn(shape, ['get', 'nodes', '-o', 'jsonpath={.items[*].status.capacity.pods}'])).toBe('77 77');
  expect(nodeStates(shape)).toEqual([`${controlPlane} Ready`, `${worker} Ready`]);
});

it('site and adopt then change nothing, and --clean deletes the replaced files', () => {
  expectNoChanges('site');
  expectNoChanges('adopt');
  expect(ssh(worker, `cat ${replacedFilesDir}/kubelet/etc/default/kubelet`)).toContain('--max-pods=77');
  konverge('adopt', '--clean');
  expect(ssh(worker, `ls -d ${replacedFilesDir} 2>/dev/null || :`)).toBe('');
});

it('site refuses to install a second network plugin', () => {
  const { failures } = tryKonverge('site', '--check', '--json', '-e', 'network.plugin=calico');
  expect(failures[0]?.error.message).toContain('calico-system');
});
