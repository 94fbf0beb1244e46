import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { createInventoryFolder } from '../../support/inventory.ts';

// Which files of vars count. The expected values are what ansible-inventory --list of ansible-core 2.14 says of the same files.

const schema = z.strictObject({ a: z.string().optional(), b: z.string().optional() });

const planes = '[kube_control_plane]\nm1\n[kube_node]\nw1\n';

async function loaded(files: Readonly<Record<string, string>>, inventory = planes) {
  const folder = createInventoryFolder({ '/own/all.yaml': '', '/hosts.ini': inventory, ...files });
  vi.spyOn(process, 'cwd').mockReturnValue(folder);
  const own = { groups: { controlPlane: [], workers: [] }, vars: groupVars('own', schema) };
  const definition = detectAnsibleInventory(join(folder, 'hosts.ini'), own);
  const { hosts, notes } = await loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder });
  return { vars: Object.fromEntries(hosts.map((host) => [host.name, host.vars])), notes: notes.join('\n') };
}
const varsOf = async (host: string, ...given: Parameters<typeof loaded>) => (await loaded(...given)).vars[host];

afterEach(() => vi.restoreAllMocks());

describe('of several that stand for a group the first counts alone', () => {
  it.each([
    ['a folder before .yml', { 'all/x.yml': 'a: folder', 'all.yml': 'a: file\nb: file' }, { a: 'folder' }],
    ['no ending before .yml', { all: 'a: bare', 'all.yml': 'b: yml' }, { a: 'bare' }],
    ['.yml before .yaml', { 'all.yml': 'a: yml', 'all.yaml': 'b: yaml' }, { a: 'yml' }],
    ['.yaml before .json', { 'all.yaml': 'a: yaml', 'all.json': '{"b":"json"}' }, { a: 'yaml' }],
    ['.json alone', { 'all.json': '{"b":"json"}' }, { b: 'json' }],
    ['a folder without vars', { 'all/README.md': '# no vars', 'all.yml': 'a: file' }, {}],
    ['of a group', { 'kube_node/x': 'a: folder', 'kube_node.yml': 'b: file' }, { a: 'folder' }],
    ['of a host', { '/host_vars/w1/x': 'a: folder', '/host_vars/w1.yml': 'b: file' }, { a: 'folder' }],
  ])('%s', async (_, files, vars) => {
    expect(await varsOf('w1', files)).toEqual(vars);
  });

  it('the others are named, with what to do', async () => {
    const { notes } = await loaded({
      'all/x.yml': 'a: x',
      'all.yml': 'a: y',
      'kube_node.yml': '',
      'kube_node.yaml': '',
    });
    expect(notes).toContain('group_vars/all.yml  is not read, by Ansible neither, as there is group_vars/all');
    expect(notes).toContain('fix: move it into all/');
    expect(notes).toContain('group_vars/kube_node.yaml  is not read');
    expect(notes).toContain('fix: keep one of them');
  });
});

describe('in a folder all count, in the order of their names', () => {
  it.each([
    ['the last wins', { 'all/1.yml': 'a: first\nb: first', 'all/2.yml': 'a: last' }, { a: 'last', b: 'first' }],
    ['a name of one letter', { 'all/x': 'a: x' }, { a: 'x' }],
    ['folders below', { 'all/more/x.yaml': 'a: below' }, { a: 'below' }],
    ['no folder with an ending', { 'all/old.d/x.yml': 'a: old' }, {}],
    ['no other endings', { 'all/x.yml.orig': 'a: x', 'all/y.toml': 'a: y', 'all/z.txt': 'a: z' }, {}],
    ['no backups, nothing hidden', { 'all/x.yml~': 'a: x', 'all/.y.yml': 'a: y', 'all/z~': 'a: z' }, {}],
  ])('%s', async (_, files, vars) => {
    expect(await varsOf('w1', files)).toEqual(vars);
  });
});

describe('groups that Kubespray makes while it runs', () => {
  const files = { 'k8s_cluster/x.yml': 'a: cluster\nb: cluster', 'kube_node.yml': 'b: node' };

  it.each([
    ['as 2.27 has it, without k8s_cluster', planes],
    ['the old names', '[kube-master]\nm1\n[kube-node]\nw1\n'],
    ['the group is there, and empty', `${planes}[k8s_cluster]\n`],
    ['the group is there, with one of them', `${planes}[k8s_cluster:children]\nkube_control_plane\n`],
    ['as it was before', `${planes}[k8s_cluster:children]\nkube_control_plane\nkube_node\n`],
    ['with children of their own', '[kube_control_plane]\nm1\n[rack]\nw1\n[kube_node:children]\nrack\n'],
  ])('%s', async (_, inventory) => {
    const { vars, notes } = await loaded(files, inventory);
    expect(vars).toEqual({ m1: { a: 'cluster', b: 'cluster' }, w1: { a: 'cluster', b: 'node' } });
    expect(notes).toBe('');
  });

  it('do not reach a host that is in none of them', async () => {
    const { vars } = await loaded(files, `${planes.replace('w1', 'w1\nw2')}[etcd]\ne1\n[calico_rr]\nw2\n`);
    expect(vars).toHaveProperty('w2', { a: 'cluster', b: 'node' });
    expect(vars).not.toHaveProperty('e1');
  });
});

it.each([
  [
    'a misspelt group',
    { 'kube_nodes.yml': 'a: x' },
    /group_vars {2}belongs to no group.*kube_nodes\.yml\n.*did you mean 'kube_node'/,
  ],
  ['an old name', { 'k8s-cluster/x.yml': 'a: x' }, /group_vars {2}belongs to no group.*k8s-cluster\n.*'k8s_cluster'/],
  ['several', { 'x.yml': '', 'y/z.yml': '' }, /is not read: x\.yml, y$/],
  ['a host', { '/host_vars/w11.yml': 'a: x' }, /host_vars {2}belongs to no host.*w11\.yml\n.*did you mean 'w1'/],
  ['no vars at all', { 'README.md': '', '.x.yml': '', 'x~': '' }, /^$/],
])('what lies there for nobody is named: %s', async (_, files, said) => {
  expect((await loaded(files)).notes).toMatch(said);
});

describe('a key given twice: the last counts, with a note', () => {
  it.each([
    ['in group_vars', { 'all.yml': 'a: x\nb: y\na: z' }, 'group_vars/all.yml:3:1  a: is given twice, first at'],
    ['in a folder', { 'all/x.yml': 'a: x\na: z\nb: y' }, 'group_vars/all/x.yml:2:1  a: is given twice'],
    ['in host_vars', { '/host_vars/w1.yml': 'b: y\na: x\na: z' }, 'host_vars/w1.yml:3:1  a: is given twice'],
    ['three times', { 'all.yml': 'a: x\na: y\na: z\nb: y' }, 'group_vars/all.yml:3:1  a: is given twice'],
    ['in JSON', { 'all.json': '{"a":"x","a":"z","b":"y"}' }, 'group_vars/all.json:1:10  a: is given twice'],
  ])('%s', async (_, files, note) => {
    const { vars, notes } = await loaded(files);
    expect(vars['w1']).toEqual({ a: 'z', b: 'y' });
    expect(notes).toContain(note);
  });
});
