/* evidence
needs: no lab
covers: [commands/import-kubespray, playbooks/import-kubespray.ts]
proves:
  Import of a Kubespray inventory: no hosts
*/

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { kubernetesHooks } from '../../../commands/hooks.ts';
import { importCommand } from '../../../commands/import-kubespray/command.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { site } from '../../../playbooks/site.ts';
import { installIn } from '../../support/install-package.ts';
import { createInventoryFolder } from '../../support/inventory.ts';
import { callCommand } from '../../support/loopback.ts';

const folder = mkdtempSync(join(tmpdir(), 'konverge-import-'));
installIn(folder);
afterAll(() => rmSync(folder, { recursive: true }));
beforeEach(() => vi.stubEnv('KONVERGE_TEST_BECOME', 'open-sesame'));

const runImport = (...args: readonly string[]) => callCommand(importCommand(['etcd']), args, 'import-kubespray.ts');
const readOutput = (name: string, file: string): string => readFileSync(join(folder, name, file), 'utf8');

it('generates an inventory that site accepts', async () => {
  const { code, stdout } = await runImport('test/fixtures/kubespray-vip', '--into', join(folder, 'vip'));
  expect({ code, stdout }).toMatchObject({ code: 0, stdout: expect.stringContaining('vip/hosts.ts --check') });
  expect(stdout).toMatch(/npx konverge lock -i \S*vip\/hosts\.ts\n/);
  expect(stdout).toMatch(
    /^ {2}addons\.metallb: true [^]*^Settings that cannot be converted\n[^]*enable_dns_autoscaler/m,
  );
  const listed = await callCommand(
    playbookCommand(site, kubernetesHooks),
    ['-i', join(folder, 'vip/hosts.ts'), '--list-hosts'],
    'site.ts',
  );
  expect(listed).toMatchObject({ code: 0, stdout: 'cp1\ncp2\nw1\nw2\ndb1\ndb2\ndb3\n' });
});

it('writes the values of a chart as Helm read them, in a form that site accepts', async () => {
  const source = createInventoryFolder({
    '/inventory.ini': '[kube_control_plane]\ncp1 ansible_host=192.168.10.11\n[etcd]\ncp1\n[kube_node]\ncp1\n',
    'all.yml': `kube_network_plugin: custom_cni
custom_cni_chart_ref: a/net
custom_cni_chart_repository_url: https://charts.test
custom_cni_chart_version: 1.2.3
debug: off
custom_cni_chart_values: { a: no, b: "no", c: 0644, d: "0b1", e: "{{ debug }}", f: 1.0, "on": ["1_000"] }`,
  });
  const target = join(folder, 'values');
  expect(await runImport(source, '--into', target)).toMatchObject({ code: 0 });
  expect(readOutput('values', 'group_vars/all.yaml').replaceAll(/(?:\s|#.*)+/g, ' ')).toContain(
    'a: false b: "no" c: 420 d: "0b1" e: false f: 1 "on": - "1_000"',
  );
  const listed = await callCommand(
    playbookCommand(site, kubernetesHooks),
    ['-i', join(target, 'hosts.ts'), '--list-hosts'],
    'site.ts',
  );
  expect(listed).toMatchObject({ code: 0, stdout: 'cp1\n' });
});

describe('writes each setting at its scope, with its source in a comment', () => {
  const vars = 'test/fixtures/kubespray-vip/group_vars';
  it.each([
    ['group_vars/all.yaml', `    vip: "10.20.0.5" # kube_vip_address, ${vars}/all/all.yml:2\n`],
    ['group_vars/all.yaml', `  etcd: external # etcd_deployment_type, ${vars}/all/all.yml:6\n`],
    ['group_vars/all.yaml', '  kernel.pid_max: 131072 # additional_sysctl'],
    ['group_vars/control-plane.yaml', `    maxPods: 110 # kubelet_max_pods, ${vars}/k8s_cluster/k8s-cluster.yml:7\n`],
    ['group_vars/all.yaml', '        - https://mirror.example.internal\n'],
    [
      'hosts.ts',
      "w2: { address: '10.20.0.32', ssh: { user: 'ops' }, become: { method: 'sudo' }, vars: { kubeadm: { kubelet: { maxPods: 60 } } } }",
    ],
  ])('%s: %s', (file, text) => {
    expect(readOutput('vip', file)).toContain(text);
  });
});

it('reports problems in the generated inventory, and keeps the files for editing', async () => {
  const source = createInventoryFolder({
    '/inventory.ini': '[kube_control_plane]\nc ip=10.30.0.1\n[kube_node]\nc\n',
    'all.yml': 'kube_pods_subnet: 10.30.0.0/16',
  });
  const { code, stderr } = await runImport(source, '--into', join(folder, 'invalid'));
  expect(code).toBe(3);
  expect(stderr).toMatch(/was written, but is not valid yet[^]*cluster\.podSubnet/);
  expect(readOutput('invalid', 'group_vars/all.yaml')).toContain('podSubnet: 10.30.0.0/16');
});

it('converts an inventory with Cilium and without a load balancer', async () => {
  const { code, stderr } = await runImport('test/fixtures/kubespray-cilium', '--into', join(folder, 'cilium'));
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  expect(readOutput('cilium', 'group_vars/all.yaml')).toContain('plugin: cilium');
  expect(readOutput('cilium', 'group_vars/all.yaml')).not.toContain('endpoint');
  const listed = await callCommand(
    playbookCommand(site, kubernetesHooks),
    ['-i', join(folder, 'cilium/hosts.ts'), '--list-hosts'],
    'site.ts',
  );
  expect(listed).toMatchObject({ code: 0, stdout: 'n1\nn2\n' });
  expect(readOutput('cilium', 'hosts.ts')).toContain("jump: 'jump@198.51.100.7'");
});

it('writes nothing without --into, and never writes passwords', async () => {
  const { code, stdout } = await runImport('test/fixtures/kubespray/inventory.ini');
  expect({ code, stdout }).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Nothing is written without --into'),
  });
  await runImport('test/fixtures/kubespray', '--into', join(folder, 'secret'));
  expect(stdout + readOutput('secret', 'hosts.ts') + readOutput('secret', 'group_vars/all.yaml')).not.toContain(
    'open-sesame',
  );
});

const oneNode = '[kube_control_plane]\nc ip=192.168.10.11\n[kube_node]\nc\n';

it.each([
  ['all.yml', 'kube_version: 1.34.3\nfoo: a: b', 'all.yml:2:6  Nested mappings'],
  ['all.yml', 'foo:\u00A0a\nkube_version: 1.34.3', 'no-break space'],
  ['all.yml', 'kube_version\u00A0: 1.34.3', 'no-break space'],
  ['all.yml', 'kube_network_plugin: “calico”', 'typographic quote'],
  ['all.yml', '```\nkube_version: 1.34.3\n```', 'code fence'],
  ['/hosts.yaml', 'all: a: b', 'hosts.yaml:1'],
])('writes nothing if %s is %j', async (name, text, cause) => {
  const source = createInventoryFolder({ '/inventory.ini': oneNode, [name]: text });
  const result = await runImport(source, '--into', join(source, 'out'));
  expect(result).toMatchObject({ code: 3, stdout: '', stderr: expect.stringContaining(cause) });
  expect(existsSync(join(source, 'out'))).toBe(false);
});

it('skips a vault file, and names it in the report', async () => {
  const vault = '$ANSIBLE_VAULT;1.1;AES256\n3132\n';
  const { code, stdout } = await runImport(
    createInventoryFolder({ '/inventory.ini': oneNode, '/host_vars/c.yml': vault }),
  );
  expect(code).toBe(0);
  expect(stdout).toMatch(/is encrypted with ansible-vault.*host_vars\/c\.yml/);
});

it('continues after a secret that it cannot read, and reports a plugin in the wrong case', async () => {
  const vars = 'a: !env KONVERGE_TEST_UNSET\nb: !vault x\nc: “d”\nkube_network_plugin: Calico';
  const { code, stdout } = await runImport(createInventoryFolder({ '/inventory.ini': oneNode, 'all.yml': vars }));
  expect(code).toBe(0);
  expect(stdout).toContain('Settings that cannot be converted\n  kube_network_plugin: Calico');
});

describe('arguments', () => {
  it.each([
    [[], 'missing argument DIR', 'npx konverge import-kubespray inventory/mycluster'],
    [['a', 'b'], "unexpected argument 'b'", 'npx konverge import-kubespray inventory/mycluster'],
    [['nowhere'], 'nowhere does not exist', 'directory that contains inventory.ini'],
    [['docs'], 'docs contains none of inventory.ini', 'pass the inventory file itself'],
    [['test/fixtures/kubespray-vip', '--into', 'docs'], 'docs is not empty', '--into NEWDIR'],
    [['test/fixtures/kubespray-vip', '--inot', 'x'], "unknown option '--inot'", 'did you mean --into?'],
  ])('rejects %j with exit code 3', async (args, message, fix) => {
    const { code, stderr } = await runImport(...args);
    expect(code).toBe(3);
    expect(stderr).toContain(message);
    expect(stderr).toContain(fix);
  });

  it('accepts an existing empty directory for --into', async () => {
    mkdirSync(join(folder, 'empty'));
    expect((await runImport('test/fixtures/kubespray-vip', '--into', join(folder, 'empty'))).code).toBe(0);
    expect(existsSync(join(folder, 'empty/hosts.ts'))).toBe(true);
  });
});
