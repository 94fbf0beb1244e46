import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { fromAnsible } from '../../../lib/ansible/from-ansible.ts';
import { revealAll } from '../../../lib/core/objects.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { redact } from '../../../lib/core/secret.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { secretString } from '../../../lib/inventory/secret-schema.ts';
import { createRepository, encryptVault, vaultFiles, vaultValue } from '../../support/ansible-repository.ts';
import { loadFromFolder } from '../../support/inventory.ts';
import { listFaults, loadProject } from './project.ts';

beforeEach(resetProcessRun);

const inventory = 'a ansible_host="{{ ip | default(\'127.0.0.2\') }}" ansible_port=22 ansible_user=ops';
const vars = groupVars('group_vars', z.strictObject({}));

async function load(extra: string[], files = {}, shape = {}) {
  const folder = createRepository({ inventory, ...vaultFiles, ...files });
  const loaded = await loadProject(folder, { schema: z.strictObject(shape), extra });
  return { ...loaded, host: revealAll(loaded.hosts[0]) };
}

test.each([
  ['ansible_port=22044', { ssh: { port: 22044, user: 'ops' } }],
  ["ansible_host=127.0.0.3 ansible_user='the user'", { address: '127.0.0.3', ssh: { user: 'the user' } }],
  ['{ ansible_connection: local }', { local: true }],
  ['ansible_become_password=012345', { become: { password: '012345' } }],
])('-e %s changes the connection', async (text, host) => {
  expect(await load([text])).toMatchObject({ host, notes: [] });
});

test('a connection var can refer to -e', async () => {
  expect((await load(['ip=127.0.0.9'])).host).toMatchObject({ address: '127.0.0.9' });
});

test('-e changes the connection without the option repository', async () => {
  const folder = createRepository({ 'inventory/hosts': 'a' });
  const definition = fromAnsible(join(folder, 'inventory/hosts'), { groups: { web: 'all' }, vars });
  const { hosts } = await loadFromFolder(folder, definition, { overrides: await parseOverrides(['ansible_port=2']) });
  expect(hosts[0]?.ssh).toEqual({ port: 2 });
});

test('hosts.ts keeps its edits of the hosts that -e does not change', async () => {
  const folder = createRepository({ inventory: `${inventory}\nb\nc` });
  const read = fromAnsible('inventory', { repository: folder, groups: {}, vars });
  const { c: _removed, ...kept } = read.hosts;
  const edited = { ...read, hosts: { ...kept, b: { address: '127.0.0.8' } } };
  const { hosts } = await loadFromFolder(folder, edited, { overrides: await parseOverrides(['ip=127.0.0.9']) });
  expect(hosts.map(({ address }) => address)).toEqual(['127.0.0.9', '127.0.0.8']);
});

test.each([
  ['a vault', encryptVault('{ token: "{{ raw }}", raw: the-token, ansible_become_pass: for-sudo, flag: yes }')],
  ['!vault values', `{ token: ${vaultValue('the-token')}, ansible_become_pass: ${vaultValue('for-sudo')}, flag: yes }`],
])('-e @FILE reads %s', async (_, text) => {
  const { host } = await load(['@extra.yml'], { 'extra.yml': text }, { token: secretString(), flag: z.boolean() });
  expect(host).toMatchObject({ vars: { token: 'the-token', flag: true }, become: { password: 'for-sudo' } });
  expect([redact('the-token for-sudo'), listFaults()]).toEqual(['••••• •••••', []]);
});

test('a step masks the vault values of -e that no schema declares', async () => {
  const { source } = await load(['@extra.yml'], { 'extra.yml': encryptVault('other: for-a-step') });
  source?.maskVaults?.();
  expect(redact('for-a-step')).toBe('•••••');
});

test.each([
  ['text={{ ansible_user }}-x', 'ops-x', undefined],
  ['other=1 text=x', 'x', undefined],
  ['text=a b', 'a b', undefined],
  ['text=a other=b', 'a other=b', 'Ansible would also set other'],
  ['text={{ .Name }}', '{{ .Name }}', 'is used as text'],
  ['{ text: yes }', 'yes', 'read differently'],
])('-e %s gives %j', async (argument, text, mistake) => {
  expect((await load([argument], {}, { text: z.string() })).host).toMatchObject({ vars: { text } });
  expect(listFaults()).toEqual([mistake ?? []].flat().map((part) => expect.stringContaining(part)));
});

test.each([
  [{ secret: ' from file\n' }, 'from file'],
  [{ secret: '#!/bin/sh\necho from-script' }, 'from-script'],
  [{ secret: 'from file', 'host_vars/a': 'ansible_become_password: own' }, 'own'],
])('ANSIBLE_BECOME_PASSWORD_FILE with %j gives %j', async (files, password) => {
  const folder = createRepository({ inventory, ...files });
  vi.stubEnv('ANSIBLE_BECOME_PASSWORD_FILE', join(folder, 'secret'));
  expect(revealAll((await loadProject(folder)).hosts[0]?.become)).toEqual({ method: 'auto', password });
});

test('the password files of ansible.cfg apply, and a missing one gets a note', async () => {
  const files = { 'ansible.cfg': '[defaults]\nconnection_password_file = password\nbecome_password_file = missing' };
  expect(await load([], files)).toMatchObject({
    host: { ssh: { password: 'sesame' } },
    notes: [expect.stringMatching(/ansible.cfg:3 +become_password_file: missing .*so it is not used/)],
  });
});

test('a become password that needs the vars of a play gets a note', async () => {
  expect(await load([], { 'group_vars/all': 'ansible_become_password: "{{ sudo_pw }}"' })).toMatchObject({
    host: { become: { method: 'auto' } },
    notes: [expect.stringContaining("konverge's own roles get no become password")],
  });
});
