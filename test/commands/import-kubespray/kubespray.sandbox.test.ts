import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { execCommand } from '../../../commands/exec/command.ts';
import { kubernetesHooks } from '../../../commands/hooks.ts';
import { inventory as project } from '../../../hosts.ts';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { isSecret } from '../../../lib/core/secret.ts';
import { site as sitePlaybook } from '../../../playbooks/site.ts';
import { root } from '../../architecture/imports.ts';
import { installIn } from '../../support/install-package.ts';
import { callCommand, execPlaybook } from '../../support/loopback.ts';

// End-to-end tests with a realistic Kubespray inventory of five hosts. No remote host is contacted.

const file = 'test/fixtures/kubespray/inventory.ini';
const env = { KONVERGE_TEST_BECOME: 'open-sesame' };
const folder = mkdtempSync(join(tmpdir(), 'konverge-kubespray-'));
installIn(folder);
afterAll(() => rmSync(folder, { recursive: true }));

/** Runs site.ts in this process. */
const site = (...args: readonly string[]) =>
  callCommand(playbookCommand(sitePlaybook, kubernetesHooks), args, 'site.ts');

it('reads the connection settings of each host', () => {
  vi.stubEnv('KONVERGE_TEST_BECOME', env.KONVERGE_TEST_BECOME);
  const { hosts } = detectAnsibleInventory(join(root, file), project, [], kubernetesHooks.conventions);
  const shared = { user: 'ops', jump: 'jump@203.0.113.1' };
  expect(hosts['node1']).toEqual({
    address: '192.0.2.11',
    ssh: { ...shared, host: '203.0.113.11' },
    become: { method: 'sudo' },
  });
  expect(hosts['node4']).toMatchObject({
    address: '192.0.2.14',
    ssh: { ...shared, port: 2222, host: '203.0.113.14' },
  });
  expect(isSecret(hosts['node4']?.become?.password)).toBe(true);
  expect(hosts['node5']?.ssh?.host).toBe('node5.example.internal');
});

it('--inventory lists hosts in group order, with notes on everything that is ignored', async () => {
  const { code, stdout, stderr } = await execPlaybook(
    'site.ts',
    ['-i', file, '--list-hosts', '--limit', 'rack1:kube_control_plane'],
    env,
  );
  expect({ code, stdout }).toEqual({ code: 0, stdout: 'node2\nnode1\nnode3\nnode4\n' });
  const dir = 'test/fixtures/kubespray';
  expect(
    stderr
      .trimEnd()
      .split('\n')
      .map((line) => line.trim()),
  ).toEqual([
    `${dir}/group_vars/all/all.yml:4:1  ansible_python_interpreter: is not used by konverge and is ignored`,
    `${file}  ignored Kubespray settings that differ from their konverge equivalent:`,
    'cluster_name: cluster.local → cluster.name (currently kubernetes)',
    expect.stringMatching(/^kube_version: v1\.29\.6 → versions\.kubernetes \(currently 1\.\d+\.\d+\)$/),
    'kube_pods_subnet: 10.233.64.0/18 → cluster.podSubnet (currently 10.244.0.0/16)',
    'kube_service_addresses: 10.233.0.0/18 → cluster.serviceSubnet (currently 172.16.0.0/16)',
    'fix: set the konverge vars, or convert the inventory with npx konverge import-kubespray',
    `${file}  ignored Kubespray settings that cannot be converted:`,
    'no_proxy: {{ … }} (set proxy.except, if you set a proxy)',
    `${file}  ignored unknown vars: bin_dir, etcd_member_name, kube_encrypt_token, loadbalancer_apiserver_port`,
    `${file}  etcd runs on every control-plane node (node2, node1, node3); the group etcd is ignored unless cluster.etcd is external`,
    `${file}:5:1  hosts in both controlPlane and workers become control-plane nodes, which run pods only with kubeadm.taintControlPlanes: false: node3`,
    `${file}:7:1  ignored hosts that are in none of controlPlane, workers, etcd: bastion`,
    `${file}:37:1  ansible_ssh_common_args: ignored options that are not needed: -o ControlPersist=60s`,
  ]);
});

it.each([
  ['node1', '192.0.2.11', '203.0.113.11', '22 +# default', '"sudo" +# inventory$'],
  ['node4', '192.0.2.14', '203.0.113.14', '2222 +# inventory', '"sudo" +# inventory\\nbecome.password: "•••••"'],
  ['node5', '192.0.2.15', 'node5.example.internal', '2222 +# inventory', '"sudo" +# inventory$'],
])('--show-vars starts with the connection settings of %s', async (name, address, host, port, become) => {
  vi.stubEnv('KONVERGE_TEST_BECOME', env.KONVERGE_TEST_BECOME);
  const { stdout } = await site('-i', file, '--show-vars', name);
  const lines = [
    `address: "${address}" +# inventory`,
    `ssh.host: "${host}" +# inventory`,
    `ssh.port: ${port}`,
    'ssh.user: "ops" +# inventory',
    'ssh.jump: "jump@203.0.113.1" +# inventory',
    'ssh.hostKeys: "yes" +# default',
    `become.method: ${become}`,
  ];
  expect(stdout).toMatch(new RegExp(`^${lines.join('\n')}`, 'm'));
});

it('applies vars that are in the schema, and lets -e override them', async () => {
  const args = ['-i', file, '--show-vars', 'node5', '-e', 'sysctl."vm.max_map_count"=1'];
  vi.stubEnv('KONVERGE_TEST_BECOME', env.KONVERGE_TEST_BECOME);
  const { code, stdout } = await site(...args);
  expect(code).toBe(0);
  expect(stdout).toMatch(/^selinux: "enforcing" +# test\/fixtures\/kubespray\/host_vars\/node5:3:1$/m);
  expect(stdout).toMatch(/^timezone: "Europe\/Berlin" +# .*all\.yml:8:1$/m);
  expect(stdout).toMatch(/^sysctl\.vm\.max_map_count: 1 +# -e /m);
  expect(stdout).toMatch(/^cluster\.endpoint\.port: 8443 +# group_vars\/all\.yaml:/m);
});

it.each([
  ['a window title', '\u001b]0;owned\u0007'],
  ['colors', '\u001b[31m'],
  ['clear screen', '\u001b[2J'],
  ['a C1 control code', '\u009b1m'],
  ['a bell', '\u0007'],
  ['a backspace', '\b'],
  ['DEL', '\u007f'],
  ['a bidirectional override', '\u202e'],
])('strips terminal control codes from notes: %s', async (_, code) => {
  const inventoryFile = join(folder, 'inventoryFile.ini');
  const vars = `foo${code}bar=1\nansible_foo${code}bar=1\n`;
  writeFileSync(inventoryFile, `[kube_control_plane]\nm1 ip=192.0.2.11\n[kube_node]\n[all:vars]\n${vars}`);
  const { stderr } = await site('-i', inventoryFile, '--list-hosts', '-e', 'calico.variant=plain');
  expect(stderr).toMatch(/ignored unknown vars: foobar$/m);
  expect(stderr).toMatch(/ansible_foobar: is not used by konverge/);
  expect(stderr).not.toMatch(/[^\P{Cc}\t\n]|\p{Bidi_Control}/u);
});

it('the mapping module in the error message loads an inventory with other group names', async () => {
  const text = '[masters]\nm1 ip=192.0.2.11\n[nodes]\nn1 ip=192.0.2.12\n';
  writeFileSync(join(folder, 'inventory.ini'), text);
  const rejected = await site('-i', join(folder, 'inventory.ini'), '--list-hosts');
  expect(rejected.code).toBe(3);
  const suggested = /instead:\n([^]*\}\);)/.exec(rejected.stderr)?.[1] ?? '';
  const edited = suggested
    .replace("'./hosts.ts'", `'${join(folder, 'own.ts')}'`)
    .replace("controlPlane: 'GROUP_NAME', workers: 'GROUP_NAME'", "controlPlane: 'masters', workers: 'nodes'");
  expect(edited).not.toContain('GROUP_NAME');
  copyFileSync(join(root, 'group_vars/all.yaml'), join(folder, 'all.yaml'));
  writeFileSync(
    join(folder, 'own.ts'),
    `import { clusterVars } from 'konverge/cluster';
import { groupVars } from 'konverge';
export const inventory = { vars: groupVars('.', clusterVars) };\n`,
  );
  writeFileSync(join(folder, 'mapped.ts'), edited);
  const { code, stdout, stderr } = await site(
    '-i',
    join(folder, 'mapped.ts'),
    '--list-hosts',
    '-e',
    'calico.variant=plain',
  );
  expect({ code, stdout, stderr }).toEqual({ code: 0, stdout: 'm1\nn1\n', stderr: '' });
});

it('reaches a host with ansible_connection=local without SSH', async () => {
  const text = '[kube_control_plane]\nhere ip=192.168.10.11 ansible_connection=local\n[kube_node]\n';
  writeFileSync(join(folder, 'local.ini'), text);
  vi.stubEnv('SSH_CONNECTION', undefined);
  const args = [
    '-i',
    join(folder, 'local.ini'),
    '-e',
    'calico.typhaReplicas=1',
    '-e',
    '{ cluster: { nodeNetwork: 192.168.10.0/24, endpoint: { vip: 192.168.10.240 } } }',
    '--',
    'pwd; echo "${SSH_CONNECTION:-no ssh}"',
  ];
  const { code, stdout } = await callCommand(execCommand(['etcd']), args);
  expect({ code, stdout }).toEqual({ code: 0, stdout: 'here | /\nhere | no ssh\n' });
});
