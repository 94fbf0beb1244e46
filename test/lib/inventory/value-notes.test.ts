import { expect, test } from 'vitest';
import { z } from 'zod';
import { groupVars } from '../../../lib/inventory/define.ts';
import { freeFormValues } from '../../../lib/inventory/free-form.ts';
import { createInventoryFolder, loadFromFolder, rejectionMessage } from '../../support/inventory.ts';

const schema = z.strictObject({ motd: z.string().optional(), values: freeFormValues.optional() });
const definition = { vars: groupVars('group_vars', schema), hosts: { a: { address: '1' } }, groups: {} };
const files = { '/tab.yaml': 'a:\n\tb: 1\n', '/t.txt': '{{ x }}', '/c.yaml': 'a: 1\n---\nb: “c”\n' };
const load = (yaml: string) => loadFromFolder(createInventoryFolder({ 'all.yaml': yaml, ...files }), definition);

test.each([
  ['motd: "{{ x }}"', 'all.yaml:1:1  motd: looks like a Jinja expression'],
  ['motd: "{% if a %}b{% endif %}"', 'Jinja'],
  ['values: { a: ["{{ inventory_hostname }}"] }', 'values.a.0: looks like a Jinja expression'],
  ['motd: !file tab.yaml', 'line 2 of tab.yaml is not valid YAML (TAB_AS_INDENT)'],
  ['motd: !file c.yaml', 'line 3 of c.yaml contains a typographic quote'],
])('%s gives a note', async (yaml, note) => {
  expect((await load(yaml)).notes).toEqual([expect.stringContaining(note)]);
});

test.each([
  ['motd: !unsafe "{{ x }}"', { motd: '{{ x }}' }],
  ['motd: !file t.txt', { motd: '{{ x }}' }],
  ['motd: "{{ if eq .a 1 }}{{ $labels.job }}{{ end }}"', { motd: '{{ if eq .a 1 }}{{ $labels.job }}{{ end }}' }],
  ['values: { legend: "{{ instance }}" }', { values: { legend: '{{ instance }}' } }],
])('%s is text, without a note', async (yaml, vars) => {
  expect(await load(yaml)).toMatchObject({ notes: [], hosts: [{ vars }] });
});

test('!file in place of a map says that the file is not parsed', async () => {
  expect(await rejectionMessage(load('values: !file t.txt'))).toContain('expected a map, but !file gives a string');
});
