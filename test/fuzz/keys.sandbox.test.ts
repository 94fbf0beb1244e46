// Python's parsers, which konverge does not use, read random files before and after random edits.

import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { jsonKeys, tomlKeys, yamlKeys } from '../../lib/resources/files/index.ts';
import type { KeyValues } from '../../lib/resources/files/keys/index.ts';
import { editText } from '../support/edited-text.ts';
import { type Pick, writeJson, writeToml, writeYaml } from './key-texts.ts';
import { isMap, merged, patches, pruned, type Tree, tree } from './key-trees.ts';
import { seed } from './property.ts';

/** Keys are their text, as in Go's parser, which also rejects a key that a map has twice. */
const reader = String.raw`
import json, re, sys, tomllib, yaml
def unique(pairs):
    if len(dict(pairs)) < len(pairs): raise ValueError('duplicate key')
    return dict(pairs)
class Loader(yaml.CSafeLoader):
    def construct_mapping(self, node, deep=False):
        if not hasattr(node, 'is_checked'): node.is_checked = unique([(key.value, 1) for key, _ in node.value])
        self.flatten_mapping(node)
        return {key.value: self.construct_object(value, True) for key, value in node.value}
parsers = {
    'json': lambda text: json.loads(re.sub(r' // c(?=\r?\n)|/\* , \*/', '', text), object_pairs_hook=unique),
    'toml': tomllib.loads,
    'yaml': lambda text: yaml.load(text, Loader),
}
def read(text):
    try: return parsers[sys.argv[1]](text)
    except Exception as error: return str(error)
json.dump([read(text) for text in json.load(sys.stdin)], sys.stdout, default=repr)`;

const read = (format: string, texts: string[]): unknown[] =>
  JSON.parse(
    execFileSync('/usr/bin/python3', ['-c', reader, format], {
      input: JSON.stringify(texts),
      maxBuffer: 1e9,
    }).toString(),
  );

function pickerOf(numbers: number[]): Pick {
  let used = 0;
  return (...options) => options[(numbers[used++ % numbers.length] ?? 0) % options.length] ?? options[0];
}

/** Removing a key does not add the maps above it. */
function withoutIdleRemovals(data: unknown, patch: Tree): Tree {
  const adds = (value: unknown): boolean =>
    isMap(value) ? Object.keys(value).length === 0 || Object.values(value).some(adds) : value !== null;
  const entries = Object.entries(patch).flatMap(([key, value]) => {
    const current = isMap(data) ? data[key] : undefined;
    if (!isMap(value)) return [[key, value]];
    return isMap(current) || adds(value) ? [[key, withoutIdleRemovals(current, value)]] : [];
  });
  return Object.fromEntries(entries);
}

const isValues = (patch: Tree): patch is KeyValues => Object.keys(patch).length > 0;
const numRuns = Math.ceil(Number(process.env['KONVERGE_RUNS'] ?? 2000) / 5);
const styles = fc.array(fc.noBias(fc.nat(419)), { minLength: 101, maxLength: 101 });

test.each([
  ['json', jsonKeys, writeJson],
  ['yaml', yamlKeys, writeYaml],
  ['toml', tomlKeys, writeToml],
] as const)('in %s, another parser sees exactly the requested change', async (format, keys, write) => {
  const inputs = fc.tuple(tree(2), patches.filter(isValues), styles, fc.constantFrom('\n', '\n', '\r\n'));
  const cases = (await fc.sample(inputs, { numRuns, seed })).map(([data, values, style, eol]) => {
    const before = write(data, pickerOf(style)).replaceAll('\n', eol);
    const { after, refusal } = editText(keys('/x', { values }), before);
    return { before, values, after, refusal, again: editText(keys('/x', { values }), after).after };
  });
  const results = read(
    format,
    cases.flatMap(({ before, after }) => [before, after]),
  );
  // A TOML table without a header of its own ends with its last key.
  const normalize = (data: unknown) => (format === 'toml' ? pruned(data) : JSON.parse(JSON.stringify(data)));
  for (const [i, edit] of cases.entries()) {
    const [old, now] = results.slice(2 * i, 2 * i + 2);
    const expected = normalize(merged(old, withoutIdleRemovals(old, edit.values)));
    expect({ ...edit, old: typeof old, data: normalize(now) }).toEqual({
      ...edit,
      old: 'object',
      refusal: undefined,
      again: edit.after,
      data: expected,
    });
  }
});
