import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { detectAnsibleInventory } from '../../../lib/ansible/from-ansible.ts';
import { isSecret, reveal } from '../../../lib/core/secret.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { createInventoryFolder, rejectionMessage } from '../../support/inventory.ts';

// Where an Ansible inventory speaks our language: !env, and vars with the names of ours.

const schema = z.strictObject({
  cluster: z.strictObject({ name: z.string().default('x') }).prefault({}),
  versions: z.strictObject({ calico: z.string().optional() }).prefault({}),
  mirror: z.enum(['upstream', 'aliyun']).default('upstream'),
  timezone: z.string().default('UTC'),
});

beforeEach(() => vi.stubEnv('SUDO_PW', 'open # sesame'));
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

function read(text: string, files: Readonly<Record<string, string>> = {}) {
  const folder = createInventoryFolder({ '/own/all.yaml': '', ...files, '/hosts.ini': text });
  vi.spyOn(process, 'cwd').mockReturnValue(folder);
  const own = { groups: { controlPlane: [], workers: [] }, vars: groupVars('own', schema) };
  return { folder, definition: detectAnsibleInventory(join(folder, 'hosts.ini'), own) };
}
const load = async (text: string, files: Readonly<Record<string, string>> = {}) => {
  const { folder, definition } = read(text, files);
  return loadInventory(definition, { file: join(folder, 'hosts.ts'), cwd: folder });
};
const withHost = (vars: string, more = ''): string => `[kube_control_plane]\nm1 ${vars}\n[kube_node]\n${more}`;

describe('!env in an INI', () => {
  it.each([
    ['behind a host', withHost('ansible_become_pass=!env SUDO_PW')],
    ['before other vars', withHost('ansible_become_pass=!env SUDO_PW ip=10.0.0.1')],
    ['in quotes', withHost('ansible_become_pass="!env SUDO_PW"')],
    ['in single quotes', withHost(`ansible_become_pass='!env SUDO_PW'`)],
    ['before a comment', withHost('ansible_become_pass=!env SUDO_PW # asked of the vault')],
    ['of a group', withHost('', '[kube_control_plane:vars]\nansible_become_pass=!env SUDO_PW\n')],
    ['of all, with blanks', withHost('', '[all:vars]\nansible_become_pass = !env   SUDO_PW\n')],
    ['by its newer name', withHost('ansible_become_password=!env SUDO_PW')],
  ])('%s', (_, text) => {
    const password = read(text).definition.hosts['m1']?.become?.password;
    expect(isSecret<string>(password) && reveal(password)).toBe('open # sesame');
  });

  it('that is not set is told with its place', () => {
    expect(() => read(withHost('ansible_become_pass=!env NOT_SET'))).toThrow(
      /hosts\.ini:2:1 {2}ansible_become_pass: the environment variable NOT_SET is not set\n +fix: export NOT_SET=…/,
    );
  });
});

describe("a var that is another tool's, with the name of one of ours", () => {
  const all = (line: string): string => withHost('', `[all:vars]\n${line}\n`);

  it.each([
    ['text for a map', 'cluster', all('cluster=prod'), {}],
    ['a number for a map', 'versions', all('versions=3'), {}],
    ['a map with other keys', 'versions', withHost(''), { 'all.yml': 'versions: { app: "1.2" }\n' }],
    ['another word', 'mirror', all('mirror=http://mirror.lan'), {}],
    ['a list for text', 'timezone', withHost(''), { 'kube_control_plane.yml': 'timezone: [a, b]\n' }],
    ['of a host', 'cluster', withHost('cluster=prod'), {}],
  ])('%s: is refused with the way out, which is one', async (_, name, text, files) => {
    const said = await rejectionMessage(load(text, files));
    expect(said).toContain(`if '${name}' is meant for another tool, write konverge_ignore=${name} into [all:vars]`);
    const heeded = text.includes('[all:vars]')
      ? `${text}konverge_ignore=${name}\n`
      : `${text}[all:vars]\nkonverge_ignore=${name}\n`;
    expect((await load(heeded, files)).hosts[0]?.vars).toEqual(schema.parse({}));
  });

  it.each([
    ['konverge_ignore=cluster,mirror'],
    [`konverge_ignore=['cluster', 'mirror']`],
    ['konverge_ignore="cluster mirror"'],
  ])('several: %s', async (line) => {
    const { hosts, notes } = await load(all(`cluster=prod\nmirror=x\ntimezone=Europe/Berlin\n${line}`));
    expect(hosts[0]?.vars).toEqual(schema.parse({ timezone: 'Europe/Berlin' }));
    expect(notes).toEqual([]);
  });

  it('our own mistakes are told without it', async () => {
    expect(await rejectionMessage(load(withHost(''), { '/own/all.yaml': 'cluster: prod\n' }))).not.toContain(
      'konverge_ignore',
    );
  });
});
