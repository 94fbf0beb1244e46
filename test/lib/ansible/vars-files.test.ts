import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { kubernetesHooks } from '../../../commands/hooks.ts';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { createInventoryFolder } from '../../support/inventory.ts';

// The expected values are the output of ansible-inventory --list (ansible-core 2.14) for the same files.

const schema = z.strictObject({ a: z.string().optional(), b: z.string().optional() });

const baseInventory = '[kube_control_plane]\nm1\n[kube_node]\nw1\n';

async function load(files: Readonly<Record<string, string>>, inventory = baseInventory) {
  const folder = createInventoryFolder({ '/own/all.yaml': '', '/hosts.ini': inventory, ...files });
  vi.spyOn(process, 'cwd').mockReturnValue(folder);
  const project = { groups: { controlPlane: [], workers: [] }, vars: groupVars('own', schema) };
  const definition = detectAnsibleInventory(join(folder, 'hosts.ini'), project, [], kubernetesHooks.conventions);
  const { hosts, notes } = await loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder });
  return { vars: Object.fromEntries(hosts.map((host) => [host.name, host.vars])), notes: notes.join('\n') };
}
const loadHostVars = async (host: string, ...args: Parameters<typeof load>) => (await load(...args)).vars[host];

afterEach(() => vi.restoreAllMocks());

describe('several paths for one group or host', () => {
  it.each([
    ['a folder before .yml', { 'all/x.yml': 'a: folder', 'all.yml': 'a: file\nb: file' }, { a: 'folder' }],
    ['no extension before .yml', { all: 'a: bare', 'all.yml': 'b: yml' }, { a: 'bare' }],
    ['.yml before .yaml', { 'all.yml': 'a: yml', 'all.yaml': 'b: yaml' }, { a: 'yml' }],
    ['.yaml before .json', { 'all.yaml': 'a: yaml', 'all.json': '{"b":"json"}' }, { a: 'yaml' }],
    ['.json alone', { 'all.json': '{"b":"json"}' }, { b: 'json' }],
    ['a folder without vars', { 'all/README.md': '# no vars', 'all.yml': 'a: file' }, {}],
    ["a group's folder before its file", { 'kube_node/x': 'a: folder', 'kube_node.yml': 'b: file' }, { a: 'folder' }],
    [
      "a host's folder before its file",
      { '/host_vars/w1/x': 'a: folder', '/host_vars/w1.yml': 'b: file' },
      { a: 'folder' },
    ],
  ])('reads only the first: %s', async (_, files, vars) => {
    expect(await loadHostVars('w1', files)).toEqual(vars);
  });

  it('notes each ignored path, with a fix', async () => {
    const { notes } = await load({
      'all/x.yml': 'a: x',
      'all.yml': 'a: y',
      'kube_node.yml': '',
      'kube_node.yaml': '',
    });
    expect(notes).toContain('group_vars/all.yml  is ignored, as in Ansible, because group_vars/all exists');
    expect(notes).toContain('fix: move it into all/');
    expect(notes).toContain('group_vars/kube_node.yaml  is ignored');
    expect(notes).toContain('fix: keep only one of them');
  });
});

describe('files in a folder', () => {
  it.each([
    [
      'reads them in name order',
      { 'all/1.yml': 'a: first\nb: first', 'all/2.yml': 'a: last' },
      { a: 'last', b: 'first' },
    ],
    ['reads a file without an extension', { 'all/x': 'a: x' }, { a: 'x' }],
    ['reads subfolders', { 'all/more/x.yaml': 'a: below' }, { a: 'below' }],
    ['skips a folder with an extension', { 'all/old.d/x.yml': 'a: old' }, {}],
    ['skips other extensions', { 'all/x.yml.orig': 'a: x', 'all/y.toml': 'a: y', 'all/z.txt': 'a: z' }, {}],
    ['skips backups and hidden files', { 'all/x.yml~': 'a: x', 'all/.y.yml': 'a: y', 'all/z~': 'a: z' }, {}],
  ])('%s', async (_, files, vars) => {
    expect(await loadHostVars('w1', files)).toEqual(vars);
  });
});

describe("Kubespray's dynamic groups", () => {
  const files = { 'k8s_cluster/x.yml': 'a: cluster\nb: cluster', 'kube_node.yml': 'b: node' };

  it.each([
    ['k8s_cluster is missing, as in 2.27', baseInventory],
    ['the groups have their old names', '[kube-master]\nm1\n[kube-node]\nw1\n'],
    ['k8s_cluster is empty', `${baseInventory}[k8s_cluster]\n`],
    ['k8s_cluster has only one child', `${baseInventory}[k8s_cluster:children]\nkube_control_plane\n`],
    ['k8s_cluster is complete', `${baseInventory}[k8s_cluster:children]\nkube_control_plane\nkube_node\n`],
    ['kube_node has child groups', '[kube_control_plane]\nm1\n[rack]\nw1\n[kube_node:children]\nrack\n'],
  ])('apply k8s_cluster vars if %s', async (_, inventory) => {
    const { vars, notes } = await load(files, inventory);
    expect(vars).toEqual({ m1: { a: 'cluster', b: 'cluster' }, w1: { a: 'cluster', b: 'node' } });
    expect(notes).toBe('');
  });

  it('do not include a host that is only in etcd', async () => {
    const { vars } = await load(files, `${baseInventory.replace('w1', 'w1\nw2')}[etcd]\ne1\n[calico_rr]\nw2\n`);
    expect(vars).toHaveProperty('w2', { a: 'cluster', b: 'node' });
    expect(vars).not.toHaveProperty('e1');
  });
});

it.each([
  [
    'a misspelled group',
    { 'kube_nodes.yml': 'a: x' },
    /group_vars {2}ignored files that match no group.*kube_nodes\.yml\n.*did you mean 'kube_node'/,
  ],
  [
    'an old name',
    { 'k8s-cluster/x.yml': 'a: x' },
    /group_vars {2}ignored files that match no group.*k8s-cluster\n.*'k8s_cluster'/,
  ],
  ['several files', { 'x.yml': '', 'y/z.yml': '' }, /match no group: x\.yml, y$/],
  [
    'a misspelled host',
    { '/host_vars/w11.yml': 'a: x' },
    /host_vars {2}ignored files that match no host.*w11\.yml\n.*did you mean 'w1'/,
  ],
  ['no note for files that are not vars files', { 'README.md': '', '.x.yml': '', 'x~': '' }, /^$/],
])('notes files that match no group or host: %s', async (_, files, expected) => {
  expect((await load(files)).notes).toMatch(expected);
});

describe('a duplicate key', () => {
  it.each([
    ['in group_vars', { 'all.yml': 'a: x\nb: y\na: z' }, 'group_vars/all.yml:3:1  a: is set twice, first at'],
    ['in a folder', { 'all/x.yml': 'a: x\na: z\nb: y' }, 'group_vars/all/x.yml:2:1  a: is set twice'],
    ['in host_vars', { '/host_vars/w1.yml': 'b: y\na: x\na: z' }, 'host_vars/w1.yml:3:1  a: is set twice'],
    ['three times', { 'all.yml': 'a: x\na: y\na: z\nb: y' }, 'group_vars/all.yml:3:1  a: is set twice'],
    ['in JSON', { 'all.json': '{"a":"x","a":"z","b":"y"}' }, 'group_vars/all.json:1:10  a: is set twice'],
  ])('uses the last value, with a note: %s', async (_, files, note) => {
    const { vars, notes } = await load(files);
    expect(vars['w1']).toEqual({ a: 'z', b: 'y' });
    expect(notes).toContain(note);
  });
});
