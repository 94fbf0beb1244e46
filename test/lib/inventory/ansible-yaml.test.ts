import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { toPlainValue, treeAt } from '../../../lib/inventory/tree.ts';
import { parseVarsYaml } from '../../../lib/inventory/yaml-tree.ts';
import { seed } from '../../fuzz/property.ts';

const parse = (text: string) => parseVarsYaml(text, 'all.yml', {}, { dialect: 'ansible', notes: [] });

test('the indentation inside brackets and quotes changes neither the value nor later line numbers', async () => {
  const data = fc.array(fc.oneof(fc.string(), fc.dictionary(fc.constantFrom('a', 'b'), fc.array(fc.string()))));
  const property = fc.property(data, fc.constantFrom('', ' ', '\t', '    '), (value, indent) => {
    const flow = JSON.stringify(value, null, 1).replaceAll(/\n */g, `\n${indent}`);
    const text = `top:\n  list: ${flow}\n  text: 'a\n${indent}b'\nlast: 1`;
    const { tree = expect.unreachable(text) } = parse(text);
    expect(toPlainValue(tree)).toEqual({ top: { list: value, text: 'a b' }, last: 1 });
    expect(treeAt(tree, ['last'])?.origin.line).toBe(text.split('\n').length);
  });
  await fc.assert(property, { seed, numRuns: 50 });
});

test.each(['a: "x\nb: "y"', 'a: [1,\nb: 2', 'a: "x\n---\n"', "a: 'x\nb: 1"])('%j is refused, as in Ansible', (text) => {
  expect(parse(text)).toMatchObject({ tree: undefined, problems: [{ origin: { file: 'all.yml' } }] });
});

test("konverge's own files remain strict", () => {
  expect(parseVarsYaml('v: "a\n"', 'all.yaml', {}).tree).toBeUndefined();
});
