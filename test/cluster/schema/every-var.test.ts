import { expect, test } from 'vitest';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { clusterVars } from '../../../cluster/schema/index.ts';
import { isValidAt } from '../../../lib/inventory/schema-paths.ts';
import { baseVars, loadFixture, rejectionMessage } from '../../support/inventory.ts';

// Whoever adds a setting adds its rules, and these are all tried here: no list has to be kept.

type Rule = z.core.JSONSchema.BaseSchema;
type Path = readonly (string | number)[];

const isRule = (given: unknown): given is Rule => typeof given === 'object' && given !== null;

/** Every place of the vars that something can be written at, maps and lists included. */
function placesIn(rule: Rule, path: Path = []): readonly Path[] {
  const { properties = {}, additionalProperties: free, propertyNames, items, anyOf = [] } = rule;
  const [name = 'any'] = isRule(propertyNames) ? (propertyNames.examples ?? []) : [];
  const below: readonly (readonly [string | number, unknown])[] = [
    ...Object.entries(properties),
    [String(name), free],
    [0, items],
  ];
  return [
    ...(path.length === 0 ? [] : [path]),
    ...anyOf.flatMap((each) => (isRule(each) ? placesIn(each, path).slice(1) : [])),
    ...below.flatMap(([key, child]) => (isRule(child) ? placesIn(child, [...path, key]) : [])),
  ];
}

const places = placesIn(z.toJSONSchema(clusterVars, { io: 'input', unrepresentable: 'any' }));

/** Of every type, too small, too large, empty, of no form, and with a name that nobody knows. */
const odd = [null, true, -1e9, 1.5, 1e12, '', '?! ', [], ['?! '], { '?! ': 1 }];

/** What loading an inventory says of the base with this value in all of these places. */
async function told(paths: readonly Path[], value: unknown): Promise<string> {
  const document = parseDocument(baseVars);
  for (const path of paths) document.setIn(path, document.createNode(value));
  const [, ...lines] = (await rejectionMessage(loadFixture({ files: { 'all.yaml': String(document) } }))).split('\n');
  return lines.join('\n');
}

const problem = / {2}group_vars\/all\.yaml:\d+:\d+ {2}(\S[^:\n]*): .+\n {6}fix: (\S.*)(?:\n|$)/g;

/** The values that a mend proposes, where it names any. */
function proposed(fix: string): readonly unknown[] {
  const [, low, high] = /^write a whole number from (-?\d+) to (-?\d+)/.exec(fix) ?? [];
  const [, limit] = /^write a whole number of (-?\d+) or (?:more|less)/.exec(fix) ?? [];
  const [, example] = /^write text such as '?([^\s']+)/.exec(fix) ?? [];
  const numbers = [low, high, limit].flatMap((each) => (each === undefined ? [] : [Number(each)]));
  return example === undefined ? numbers : [...numbers, example];
}

test.each(odd)('%j is refused with its line and a mend, and what the mend proposes is right', async (value) => {
  const refused = new Set<string>();
  // Places above each other cannot all have it at once.
  for (const depth of new Set(places.map(({ length }) => length))) {
    const here = places.filter(({ length }) => length === depth);
    const text = await told(here, value);
    expect(text.replaceAll(problem, '')).toBe('');
    for (const [, name = '', fix = ''] of text.matchAll(problem)) {
      const path = here.find((each) => each.join('.') === name);
      if (path === undefined) continue;
      refused.add(name);
      const unfit = proposed(fix).filter((each) => !isValidAt(clusterVars, path, each));
      expect({ name, fix, unfit }).toEqual({ name, fix, unfit: [] });
    }
  }
  expect(refused.size).toBeGreaterThan(places.length / 2);
});
