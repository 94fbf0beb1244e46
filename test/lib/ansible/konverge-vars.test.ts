import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { clusterVars } from '../../../cluster/vars.ts';
import { kubernetesHooks } from '../../../commands/hooks.ts';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { isSecret, reveal } from '../../../lib/core/secret.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { baseVars, createInventoryFolder, rejectionMessage } from '../../support/inventory.ts';

const schema = z.strictObject({
  cluster: z.strictObject({ name: z.string().default('x') }).prefault({}),
  versions: z.strictObject({ calico: z.string().optional() }).prefault({}),
  mirror: z.enum(['upstream', 'aliyun']).default('upstream'),
  timezone: z.string().default('UTC'),
  users: z.array(z.string()).default([]),
});

beforeEach(() => vi.stubEnv('SUDO_PW', 'open # sesame'));
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

function read(text: string, files: Readonly<Record<string, string>> = {}) {
  const folder = createInventoryFolder({ '/own/all.yaml': '', ...files, '/hosts.ini': text });
  vi.spyOn(process, 'cwd').mockReturnValue(folder);
  const project = { groups: { controlPlane: [], workers: [] }, vars: groupVars('own', schema) };
  return {
    folder,
    definition: detectAnsibleInventory(join(folder, 'hosts.ini'), project, [], kubernetesHooks.conventions),
  };
}
const load = async (text: string, files: Readonly<Record<string, string>> = {}) => {
  const { folder, definition } = read(text, files);
  return loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder });
};
const withHost = (vars: string, sections = ''): string => `[kube_control_plane]\nm1 ${vars}\n[kube_node]\n${sections}`;

describe('!env in an INI inventory', () => {
  it.each([
    ['on a host line', withHost('ansible_become_pass=!env SUDO_PW')],
    ['before other vars', withHost('ansible_become_pass=!env SUDO_PW ip=10.0.0.1')],
    ['in quotes', withHost('ansible_become_pass="!env SUDO_PW"')],
    ['in single quotes', withHost(`ansible_become_pass='!env SUDO_PW'`)],
    ['before a comment', withHost('ansible_become_pass=!env SUDO_PW # a comment')],
    ['in group vars', withHost('', '[kube_control_plane:vars]\nansible_become_pass=!env SUDO_PW\n')],
    ['in [all:vars], with spaces', withHost('', '[all:vars]\nansible_become_pass = !env   SUDO_PW\n')],
    ['for ansible_become_password', withHost('ansible_become_password=!env SUDO_PW')],
  ])('is resolved %s', (_, text) => {
    const password = read(text).definition.hosts['m1']?.become?.password;
    expect(isSecret<string>(password) && reveal(password)).toBe('open # sesame');
  });

  it('reports an unset variable with its location', () => {
    expect(() => read(withHost('ansible_become_pass=!env NOT_SET'))).toThrow(
      /hosts\.ini:2:1 {2}ansible_become_pass: the environment variable NOT_SET is not set\n +fix: export NOT_SET=…/,
    );
  });
});

describe('a var of another tool that has the name of a konverge var', () => {
  const all = (line: string): string => withHost('', `[all:vars]\n${line}\n`);
  const withIgnore = (text: string, name: string): string => `${text}[all:vars]\nkonverge_ignore=${name}\n`;

  it.each([
    ['a string for a map', 'cluster', all('cluster=prod'), {}, 'expected a map, got a scalar'],
    ['a number for a map', 'versions', all('versions=3'), {}, 'expected a map, got a scalar'],
    ['a list for a string', 'timezone', withHost(''), { 'kube_control_plane.yml': 'timezone: [a, b]\n' }, 'got a list'],
    ['a host var', 'cluster', withHost('cluster=prod'), {}, 'hosts.ini:2:1'],
    ['a boolean for an enum', 'mirror', all('mirror=True'), {}, 'did not expect a boolean'],
    ['an expression for a map', 'cluster', all('cluster={{ env }}'), {}, 'expected a map'],
    ['maps for a list of strings', 'users', withHost(''), { 'all.yml': 'users: [{ name: a }]\n' }, 'a list of maps'],
  ])('is ignored with a note, which konverge_ignore silences: %s', async (_, name, text, files, detail) => {
    const { hosts, notes } = await load(text, files);
    expect(hosts[0]?.vars).toEqual(schema.parse({}));
    expect(notes).toEqual([expect.stringContaining(`${name}: ignored as another tool's var`)]);
    expect(notes[0]).toContain(detail);
    expect(notes[0]).toContain(`konverge_ignore=${name}`);
    expect((await load(withIgnore(text, name), files)).notes).toEqual([]);
  });

  it.each([
    ['a map with other keys', 'versions', withHost(''), { 'all.yml': 'versions: { app: "1.2" }\n' }],
    ['a map with a misspelled key', 'versions', withHost(''), { 'all.yml': 'versions: { calcio: "1.2" }\n' }],
    ['an unknown enum value', 'mirror', all('mirror=http://mirror.lan'), {}],
    ['a number for a string', 'timezone', all('timezone=1'), {}],
    ['one invalid list item', 'users', withHost(''), { 'all.yml': 'users: [a, { name: b }]\n' }],
    ['!env for a map', 'cluster', all('cluster=!env SUDO_PW'), {}],
  ])('is rejected unless it is in konverge_ignore: %s', async (_, name, text, files) => {
    expect(await rejectionMessage(load(text, files))).toContain(`add konverge_ignore=${name} to [all:vars]`);
    expect((await load(withIgnore(text, name), files)).hosts[0]?.vars).toEqual(schema.parse({}));
  });

  it.each([
    ...'proxy backup packages certificates cniPlugins crictl drain firewalld images network preflight status verify'
      .split(' ')
      .map((name) => [name, 'some-text']),
    ['trustedCAs', "['a', 'b']"],
    ['networkManager', 'True'],
  ])('is ignored with the cluster schema: %s=%s', async (name, value) => {
    const vars = groupVars('own', clusterVars);
    const folder = createInventoryFolder({ '/own/all.yaml': baseVars, '/hosts.ini': all(`${name}=${value}`) });
    const definition = detectAnsibleInventory(
      join(folder, 'hosts.ini'),
      { groups: { controlPlane: [] }, vars },
      [],
      kubernetesHooks.conventions,
    );
    const { notes } = await loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder });
    expect(notes).toEqual([expect.stringContaining(`${name}: ignored as another tool's var`)]);
  });

  it.each([
    ['konverge_ignore=cluster,mirror'],
    [`konverge_ignore=['cluster', 'mirror']`],
    ['konverge_ignore="cluster mirror"'],
  ])('ignores several vars without a note: %s', async (line) => {
    const { hosts, notes } = await load(all(`cluster=prod\nmirror=x\ntimezone=Europe/Berlin\n${line}`));
    expect(hosts[0]?.vars).toEqual(schema.parse({ timezone: 'Europe/Berlin' }));
    expect(notes).toEqual([]);
  });

  it("does not suggest konverge_ignore for konverge's group_vars", async () => {
    expect(await rejectionMessage(load(withHost(''), { '/own/all.yaml': 'cluster: prod\n' }))).not.toContain(
      'konverge_ignore',
    );
  });
});
