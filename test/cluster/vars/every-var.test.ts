import { expect, test } from 'vitest';
import { isScalar, parseDocument } from 'yaml';
import { z } from 'zod';
import { clusterVars } from '../../../cluster/vars.ts';
import { isValidAt } from '../../../lib/inventory/schema-paths.ts';
import { baseVars, loadFixture, rejectionMessage } from '../../support/inventory.ts';

// These tests walk the schema, so they cover new vars automatically.

type Rule = z.core.JSONSchema.BaseSchema;
type Path = readonly (string | number)[];

const isRule = (value: unknown): value is Rule => typeof value === 'object' && value !== null;

/** Lists every path at which a value can be set, including inside maps and lists. */
function listPaths(rule: Rule, path: Path = []): readonly Path[] {
  const { properties = {}, additionalProperties: free, propertyNames, items, anyOf = [] } = rule;
  const [name = 'any'] = isRule(propertyNames) ? (propertyNames.examples ?? []) : [];
  const below: readonly (readonly [string | number, unknown])[] = [
    ...Object.entries(properties),
    [String(name), free],
    [0, items],
  ];
  return [
    ...(path.length === 0 ? [] : [path]),
    ...anyOf.flatMap((option) => (isRule(option) ? listPaths(option, path).slice(1) : [])),
    ...below.flatMap(([key, child]) => (isRule(child) ? listPaths(child, [...path, key]) : [])),
  ];
}

const allPaths = listPaths(z.toJSONSchema(clusterVars, { io: 'input', unrepresentable: 'any' }));

/** A path and its ancestor cannot be set together, and an error shows at most 100 problems. */
const batches = [...new Set(allPaths.map(({ length }) => length))].flatMap((depth) => {
  const paths = allPaths.filter(({ length }) => length === depth);
  return Array.from({ length: Math.ceil(paths.length / 40) }, (_, i) => paths.slice(40 * i, 40 * (i + 1)));
});

/** Values of every type: too small, too large, empty, malformed, and with an unknown key. */
const invalidValues = [null, true, -1e9, 1.5, 1e12, '', '?! ', [], ['?! '], { '?! ': 1 }];

/** Invalid vars are parsed again for each host, with the same result. */
const oneHost = { hosts: { mn01: { address: '192.168.10.11' } }, groups: { controlPlane: ['mn01'], workers: [] } };

/** Returns the problems reported for the base vars with `value` set at all these paths. */
async function reportProblems(paths: readonly Path[], value: unknown): Promise<string> {
  const document = parseDocument(baseVars);
  for (const path of paths) {
    // A var that also takes a list may be a string in the base vars.
    if (isScalar(document.getIn(path.slice(0, -1), true))) document.deleteIn(path.slice(0, -1));
    document.setIn(path, document.createNode(value));
  }
  const files = { 'all.yaml': String(document) };
  const [, ...lines] = (await rejectionMessage(loadFixture({ ...oneHost, files }))).split('\n');
  return lines.join('\n');
}

const problem = / {2}group_vars\/all\.yaml:\d+:\d+ {2}(\S.*?): .+\n {6}fix: (\S.*)(?:\n|$)/g;

/** Extracts the values that a fix proposes. */
function proposed(fix: string): readonly unknown[] {
  const [, low, high] = /^set it to an integer from (-?\d+) to (-?\d+)/.exec(fix) ?? [];
  const [, limit] = /^set it to an integer of (-?\d+) or (?:more|less)/.exec(fix) ?? [];
  const [, example] = /^set it to a string such as '?([^\s']+)/.exec(fix) ?? [];
  const numbers = [low, high, limit].flatMap((text) => (text === undefined ? [] : [Number(text)]));
  return example === undefined ? numbers : [...numbers, example];
}

test.each(invalidValues)('%j is refused with a position and a fix that proposes valid values', async (value) => {
  const refused = new Set<string>();
  let proposals = 0;
  for (const paths of batches) {
    const text = await reportProblems(paths, value);
    expect(text.replaceAll(problem, '')).toBe('');
    for (const [, name = '', fix = ''] of text.matchAll(problem)) {
      const path = paths.find((candidate) => candidate.join('.') === name);
      if (path === undefined) continue;
      refused.add(name);
      proposals += proposed(fix).length;
      const invalid = proposed(fix).filter((proposal) => !isValidAt(clusterVars, path, proposal));
      expect({ name, fix, invalid }).toEqual({ name, fix, invalid: [] });
    }
  }
  expect(proposals).toBeGreaterThan(0);
  expect(refused.size).toBeGreaterThan(allPaths.length / 2);
});
