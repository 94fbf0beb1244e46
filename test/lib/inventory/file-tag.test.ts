import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { toPlainValue } from '../../../lib/inventory/tree.ts';
import { parseVarsYaml } from '../../../lib/inventory/yaml-tree.ts';
import { baseVars, createInventoryFolder, loadFixture } from '../../support/inventory.ts';

test('!file reads a path that starts next to the inventory', async () => {
  const all = `${baseVars}componentFiles: { scheduler: { a: { content: !file files/a.yaml } } }`;
  const loaded = await loadFixture({ files: { 'all.yaml': all, '/files/a.yaml': 'a: "1"\r\n' } });
  expect(loaded.hosts[0]?.vars.componentFiles?.scheduler?.['a']?.content).toBe('a: "1"\n');
  expect(loaded.showVars('mn01')).toContainEqual(
    expect.objectContaining({ origin: expect.stringContaining('(!file files/a.yaml)') }),
  );
});

test('!file works after -e', async () => {
  const folder = createInventoryFolder({ '/a': 'text' });
  expect(toPlainValue(await parseOverrides([`a.b=!file ${folder}/a`]))).toEqual({ a: { b: 'text' } });
});

test.each([
  ['missing', undefined, 'cannot be read'],
  ['binary', Buffer.from([1, 2, 3, 0, 5]), 'binary'],
  ['Latin-1', Buffer.from('é', 'latin1'), 'UTF-8'],
  ['encrypted', Buffer.from('age-encryption.org/v1\n'), 'encrypted'],
])('!file refuses a file that is %s', (_, bytes, message) => {
  const folder = createInventoryFolder({});
  if (bytes !== undefined) writeFileSync(join(folder, 'f'), bytes);
  expect(parseVarsYaml('a: !file f', 'v.yaml', {}, { folder }).problems).toMatchObject([
    { path: ['a'], message: expect.stringContaining(message) },
  ]);
});

test.each([
  ['503.html', '<!DOCTYPE html>\n', undefined],
  ['notes.md', '```sh\n', undefined],
  ['policy.YAML', '<!DOCTYPE html>\n', 'policy.YAML is a web page'],
  ['ca.pem', '```\n', 'ca.pem contains a Markdown code fence'],
  ['503.html', '<<<<<<< HEAD\n', '503.html has an unresolved merge conflict'],
])('!file %s with the text %j has the problem %s', (name, text, message) => {
  const folder = createInventoryFolder({ [`/${name}`]: text });
  expect(parseVarsYaml(`a: !file ${name}`, 'v.yaml', {}, { folder }).problems[0]?.message).toBe(message);
});
