import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { importCommand } from '../../../lib/cli/import-kubespray.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { site } from '../../../playbooks/site.ts';
import { installIn } from '../../support/install-package.ts';
import { callCommand } from '../../support/loopback.ts';

// Inventories of Kubespray, written down as ours. Nothing is contacted.

const folder = mkdtempSync(join(tmpdir(), 'konverge-import-'));
installIn(folder);
afterAll(() => rmSync(folder, { recursive: true }));
beforeEach(() => vi.stubEnv('KONVERGE_TEST_BECOME', 'open-sesame'));

const bring = (...args: readonly string[]) => callCommand(importCommand(['etcd']), args, 'import-kubespray.ts');
const written = (name: string, file: string): string => readFileSync(join(folder, name, file), 'utf8');

it('what was written is an inventory that site.ts takes', async () => {
  const { code, stdout } = await bring('test/fixtures/kubespray-vip', '--into', join(folder, 'vip'));
  expect({ code, stdout }).toMatchObject({ code: 0, stdout: expect.stringContaining('vip/hosts.ts --check') });
  expect(stdout).toMatch(/^Without a counterpart\n {2}loadbalancer_apiserver: .*\n {2}metallb_enabled: true/m);
  const listed = await callCommand(
    playbookCommand(site),
    ['-i', join(folder, 'vip/hosts.ts'), '--list-hosts'],
    'site.ts',
  );
  expect(listed).toMatchObject({ code: 0, stdout: 'cp1\ncp2\nw1\nw2\ndb1\ndb2\ndb3\n' });
}, 60_000);

describe('each setting is where it was true, with a word on where it comes from', () => {
  const vars = 'test/fixtures/kubespray-vip/group_vars';
  it.each([
    ['group_vars/all.yaml', `    vip: "10.20.0.5" # loadbalancer_apiserver, ${vars}/all/all.yml:3\n`],
    ['group_vars/all.yaml', `  etcd: external # etcd_deployment_type, ${vars}/all/all.yml:6\n`],
    ['group_vars/all.yaml', '  nodeNetwork: 10.20.0.0/24 # holds every address'],
    ['group_vars/all.yaml', '  kernel.pid_max: 131072 # additional_sysctl'],
    ['group_vars/all.yaml', '  net.core.somaxconn: 32768\n'],
    ['group_vars/control-plane.yaml', `    maxPods: 110 # kubelet_max_pods, ${vars}/k8s_cluster/k8s-cluster.yml:7\n`],
    ['group_vars/workers.yaml', '        - https://mirror.example.internal\n'],
    [
      'hosts.ts',
      "w2: { address: '10.20.0.32', ssh: { user: 'ops' }, become: { method: 'sudo' }, vars: { kubeadm: { kubelet: { maxPods: 60 } } } }",
    ],
  ])('%s: %s', (file, text) => {
    expect(written('vip', file)).toContain(text);
  });
});

it('what konverge refuses is told with its place, and the rest stands', async () => {
  const { code, stdout, stderr } = await bring('test/fixtures/kubespray-cilium', '--into', join(folder, 'cilium'));
  expect(code).toBe(3);
  expect(stdout).toContain('kube_network_plugin: cilium (only Calico is installed by itself');
  expect(stderr).toMatch(
    /is written, and refused as it stands[^]*all\.yaml:\d+:\d+ {2}cluster\.endpoint\.vip: is missing/,
  );
  const file = join(folder, 'cilium/group_vars/all.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace('endpoint: {}', 'endpoint: { vip: 10.30.0.5 }'));
  const listed = await callCommand(
    playbookCommand(site),
    ['-i', join(folder, 'cilium/hosts.ts'), '--list-hosts'],
    'site.ts',
  );
  expect(listed).toMatchObject({ code: 0, stdout: 'n1\nn2\n' });
  expect(written('cilium', 'hosts.ts')).toContain("jump: 'jump@198.51.100.7'");
}, 60_000);

it('without --into nothing is written, and no password ever', async () => {
  const { code, stdout } = await bring('test/fixtures/kubespray/inventory.ini');
  expect({ code, stdout }).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Nothing is written without --into'),
  });
  await bring('test/fixtures/kubespray', '--into', join(folder, 'secret'));
  expect(stdout + written('secret', 'hosts.ts') + written('secret', 'group_vars/all.yaml')).not.toContain(
    'open-sesame',
  );
});

describe('mistakes', () => {
  it.each([
    [[], 'which inventory?', 'type for example'],
    [['a', 'b'], "unexpected argument 'b'", 'type for example'],
    [['nowhere'], 'there is no nowhere', 'name the folder with inventory.ini in it'],
    [['docs'], 'docs holds none of inventory.ini', 'name the inventory file itself'],
    [['test/fixtures/kubespray-vip', '--into', 'docs'], 'docs is not empty', '--into NEWDIR'],
    [['test/fixtures/kubespray-vip', '--inot', 'x'], "unknown option '--inot'", 'did you mean --into?'],
  ])('%j', async (args, message, fix) => {
    const { code, stderr } = await bring(...args);
    expect(code).toBe(3);
    expect(stderr).toContain(message);
    expect(stderr).toContain(fix);
  });

  it('an empty folder may be the one', async () => {
    mkdirSync(join(folder, 'empty'));
    expect((await bring('test/fixtures/kubespray-vip', '--into', join(folder, 'empty'))).code).toBe(0);
    expect(existsSync(join(folder, 'empty/hosts.ts'))).toBe(true);
  });
});
