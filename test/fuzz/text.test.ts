import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { manifestDocuments } from '../../kube/manifests/documents.ts';
import { parseIniInventory } from '../../lib/ansible/ini.ts';
import { decodeText } from '../../lib/core/text.ts';
import { resolveGroups } from '../../lib/inventory/groups.ts';
import { toPlainValue } from '../../lib/inventory/tree.ts';
import { parseVarsFile } from '../../lib/inventory/vars-file.ts';
import { savedForms } from '../support/saved-files.ts';
import { assertProperty } from './property.ts';

const parse = (bytes: Buffer) => parseVarsFile(bytes, { file: 'v.yaml', env: {}, decrypt: () => undefined });
const word = fc.stringMatching(/^k[a-z]{1,6}$/);
const data = fc.dictionary(word, fc.oneof(fc.integer(), fc.array(word), word, fc.constant('Grüße\n家\n')), {
  minKeys: 1,
  noNullPrototype: true,
});
const form = fc.constantFrom(...savedForms.map(([, save]) => save));

test('any bytes yield normalized text or a problem, and a tree or a problem', async () => {
  const byte = fc.oneof(fc.constantFrom(0, 10, 13, 0xff, 0xfe, 0xef, 0xbb, 0xbf, 97, 58, 32), fc.nat(255));
  await assertProperty([fc.array(byte, { maxLength: 24 })], (values) => {
    const bytes = Buffer.from(values);
    const { text = '' } = decodeText(bytes);
    expect(['\r', '\0'].some((character) => text.includes(character))).toBe(false);
    const { tree, problems } = parse(bytes);
    expect(tree !== undefined || problems.length > 0).toBe(true);
    expect([...bytes]).toEqual(values);
  });
});

test('vars mean the same however the file is saved', async () => {
  await assertProperty([data, form], (vars, save) => {
    const { tree, problems } = parse(save(`# comment\n${stringify(vars)}`));
    expect({ vars: tree && toPlainValue(tree), problems }).toEqual({ vars, problems: [] });
  });
});

test('a manifest means the same with any line ends and byte order marks', async () => {
  const style = fc.tuple(fc.constantFrom('\n', '\r\n', '\r'), fc.constantFrom('', '\uFEFF'));
  await assertProperty([fc.array(data, { maxLength: 3 }), style], (documents, [end, mark]) => {
    const text = documents.map((document) => `${mark}---\n${stringify(document)}`).join('');
    expect([...manifestDocuments(text.replaceAll('\n', end))]).toEqual(documents);
  });
});

const hidden = fc.constantFrom('\u00A0', '\u200B', '\u2060', '\u00AD', '\u202F', '\u200E');
const insert = (text: string, at: number, character: string): string =>
  text.slice(0, at % text.length) + character + text.slice(at % text.length);

test('an invisible character anywhere in vars is reported', async () => {
  await assertProperty([fc.nat(), hidden], (at, character) => {
    expect(
      parse(Buffer.from(insert('a:\n  bb: cc\n  d: [1, "ee"]\nf:\n  - gg\n', at, character))).problems,
    ).not.toEqual([]);
  });
});

test('an invisible character anywhere in an INI inventory is reported or harmless', async () => {
  const text = '[web]\naa bb=cc dd=1\n[web:vars]\nee=ff\n';
  const read = (ini: string) => {
    const { hosts, groups, problems, notes } = parseIniInventory(ini, 'hosts', {});
    const names = [...groups, ...hosts].map(([name, { vars }]) => [
      name,
      [...vars].map(([key, tree]) => [key, toPlainValue(tree)]),
    ]);
    return problems.length + notes.length > 0 ? 'reported' : names;
  };
  await assertProperty([fc.nat(), hidden], (at, character) => {
    expect(['reported', read(text)]).toContainEqual(read(insert(text, at, character)));
  });
});

test('any nesting of groups is reported as a cycle, or orders parents first and includes their hosts', async () => {
  const name = fc.constantFrom('a', 'b', 'c', 'd');
  const members = fc.uniqueArray(fc.oneof(name, fc.constantFrom('h1', 'h2'), fc.constant('h1')), { maxLength: 2 });
  const hosts = { h1: { address: '1' }, h2: { address: '2' } };
  const locations = { file: { file: '' }, find: () => ({ file: '' }) };
  await assertProperty([fc.record({ a: members, b: members, c: members, d: members })], (nested) => {
    const { groups, problems } = resolveGroups<string>({ hosts, groups: nested }, locations);
    expect(problems.filter(({ message }) => !message.endsWith('contains itself'))).toEqual([]);
    const order = [...groups.keys()];
    for (const [group, list] of problems.length > 0 ? [] : Object.entries(nested)) {
      expect(new Set(groups.get(group))).toEqual(new Set(list.flatMap((member) => groups.get(member) ?? member)));
      expect(list.filter((member) => order.slice(0, order.indexOf(group)).includes(member))).toEqual([]);
    }
  });
});

test.each([
  ['UTF-16', Buffer.from('kind: A\n', 'utf16le').toString('utf8')],
  ['Markdown code fence, at line 2', '\n```yaml\nkind: A\n```\n'],
  ['line 3 of the manifest contains a no-break space', 'kind: A\ndata:\n\u00A0\u00A0a: b\n'],
  ['U+00A0', 'data:\n  a: b\n  c:\u00A0{ d: 1, e: 2 }\n'],
  ['maxDepth', `a: ${'['.repeat(201)}`],
  ['limit of 64 MiB', ' '.repeat(2 ** 26 + 1)],
])('a manifest is refused with the cause %s', (cause, text) => {
  expect(() => [...manifestDocuments(text)]).toThrow(cause);
});
