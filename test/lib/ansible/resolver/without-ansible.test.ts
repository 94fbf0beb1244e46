import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { resetProcessRun } from '../../../../lib/core/run.ts';
import { secretString } from '../../../../lib/inventory/secret-schema.ts';
import { createRepository } from '../../../support/ansible-repository.ts';
import { listFaults, loadProject } from '../project.ts';

beforeEach(() => {
  vi.stubEnv('PATH', '/nonexistent');
  resetProcessRun();
});

const schema = z.strictObject({ a: secretString().prefault('changeme') });
const load = (files: Record<string, string>) =>
  loadProject(createRepository({ inventory: 'h1', ...files }), { schema });
const sopsFile = 'a: ENC[AES256_GCM,data:c3R1Yg==,iv:c3R1Yg==,tag:c3R1Yg==,type:str]\nsops: { version: 3.9.0 }';
const sops = { 'ansible.cfg': '[defaults]\nvars_plugins_enabled = host_group_vars, community.sops.sops' };
const merging = {
  'ansible.cfg': '[defaults]\nhash_behaviour = merge',
  'group_vars/all': '{ m: { x: 1 }, a: "{{ m.x }}" }',
};

test.each([
  [{ 'group_vars/all/db.sops.yml': sopsFile }, /a: is encrypted with SOPS.*\n.*enable community.sops.sops/],
  [{ ...sops, 'group_vars/all/db.sops.yml': sopsFile }, /a: is encrypted with SOPS.*, and ansible is not on PATH/],
  [{ ...sops, 'group_vars/all.sops.yml': sopsFile, 'group_vars/all.yml': 'a: old' }, /a: is encrypted with SOPS/],
  [{ 'group_vars/all/db.sops.yml': sopsFile.replace('a:', 'b:'), 'host_vars/h1': 'a: "{{ b | default(1) }}"' }, /SOPS/],
  [
    { 'group_vars/all': `a: "{{ ansible_fqdn | default('x') }}"` },
    /ansible_fqdn is not .*, and ansible is not on PATH/,
  ],
  [{ 'vars_plugins/store.py': '' }, /a: may come from the vars plugin store, but ansible is not on PATH/],
  [{ 'ansible.cfg': '[defaults]\nvars_plugins = x:lib', 'lib/store.py': '' }, /may come from the vars plugin store/],
  [
    { 'group_vars/all': `a: "{{ lookup('pipe', 'true') }}"` },
    /not supported, and ansible is not on PATH.*\n.*install ansible-core/,
  ],
  [
    { ...merging, 'host_vars/h1': 'm: { y: 2 }', 'group_vars/ungrouped': 'm: {}' },
    /is merged with another map by hash_behaviour/,
  ],
  [
    { inventory: 'plugin: amazon.aws.aws_ec2' },
    /inventory:1:1 +only Ansible can read this source, and ansible is not on PATH/,
  ],
])('%j is refused', async (files, message) => {
  await expect(load(files)).rejects.toThrow(message);
});

test.each([
  { ...sops, 'group_vars/all.sops.yml': sopsFile.replace('a:', 'undeclared:') },
  { 'group_vars/all': `undeclared: "{{ lookup('pipe', 'true') }}"` },
  { 'group_vars/all': 'undeclared: "{{ ansible_fqdn }}"' },
  { 'group_vars/all': 'a: !unsafe ENC[AES256_GCM,data:meant]' },
  { ...merging, 'group_vars/all': '{ m: { x: text }, a: "{{ m.x }}" }' },
])('%j needs no Ansible', async (files) => {
  expect([(await load(files)).notes, listFaults()]).toEqual([[], []]);
});

test.each(['a: set', 'konverge_ignore: a'])('with a vars plugin, %j loads as a probable mistake', async (yaml) => {
  await load({ 'vars_plugins/store.py': '', 'group_vars/all': yaml });
  expect(listFaults()).toEqual([expect.stringContaining('may lack the values of the vars plugin store')]);
});

test('with a vars plugin, an unset optional var is only a probable mistake, and no timer remains', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const folder = createRepository({ inventory: 'h1', 'vars_plugins/store.py': '' });
  const countTimers = () =>
    vi.getTimerCount() + process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length;
  const before = countTimers();
  await loadProject(folder, { schema: z.strictObject({ b: z.string().optional() }) });
  expect(countTimers()).toBeLessThanOrEqual(before);
  expect(listFaults()).toEqual([expect.stringContaining('may lack the values')]);
});

test('-e with an unknown filter stays text, and one with a lookup is refused', async () => {
  const loadWith = (text: string) => loadProject(createRepository({ inventory: 'h1' }), { extra: [`s=${text}`] });
  const text = 'fix {{ user.name | titlecase }} in mail';
  expect((await loadWith(text)).hosts[0]?.vars).toEqual({ s: text });
  expect(listFaults()).toEqual([expect.stringContaining('is used as text')]);
  await expect(loadWith("a {{ lookup('pipe', 'true') }}")).rejects.toThrow('not on PATH');
});
