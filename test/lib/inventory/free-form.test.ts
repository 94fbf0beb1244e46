import { expect, test } from 'vitest';
import { z } from 'zod';
import { findAmbiguousValues, freeFormValues } from '../../../lib/inventory/free-form.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { baseVars, createInventoryFolder, loadFixture } from '../../support/inventory.ts';

const load = (yaml: string) => loadFixture({ files: { 'all.yaml': `${yaml}\n${baseVars}` } });
const shop = (fields: string): string => `addons: { shop: { chart: "oci://r.test/shop", version: 1.0.0, ${fields} } }`;

test.each([
  [shop('values: { ingress: { enabled: no } }'), 'addons.shop.values.ingress.enabled: is a boolean for Helm'],
  [
    shop('objects: [{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: [{ defaultMode: 0400 }] }]'),
    'defaultMode: has a leading zero',
  ],
  [shop('values: { on: 1 }'), 'addons.shop.values.on: is a key'],
  [shop('values: { a: !!binary aGk= }'), 'values.a: has a YAML type'],
  [shop('values: { a: .inf }'), 'values.a: has a YAML type'],
  ['addons: { metrics-server: { values: { a: [1_000] } } }', 'is a number for Helm'],
  [
    'network: { plugin: cilium, cilium: { values: { debug: { enabled: Off } } } }',
    'values.debug.enabled: is a boolean',
  ],
  [
    'network: { plugin: chart, chart: { chart: "oci://r.test/net", version: 1.0.0, values: { a: y } } }',
    'network.chart.values.a: is a boolean',
  ],
])('%s gets a note at its line', async (yaml, message) => {
  const text = (await load(yaml)).notes.join('\n');
  expect(text).toContain(message);
  expect(text).toMatch(/all\.yaml:1:\d+ .*\n +fix: /);
});

test.each([
  ['values: { x: 1, y: 2 }', { values: { x: 1, y: 2 } }, 1],
  ['values: { country: NO, zip: 01234, n: on }', { values: { country: 'NO', zip: 1234, n: 'on' } }, 3],
  ['values: { a: 1, <<: { a: 2 } }', { values: { a: 1 } }, 1],
  [
    'objects: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: a }, data: { debug: off } }]',
    { objects: [{ data: { debug: 'off' } }] },
    1,
  ],
])('%s is read as YAML 1.2, with one note for all hosts', async (fields, expected, count) => {
  const { hosts, notes } = await load(shop(fields));
  expect(hosts[0]?.vars.addons?.['shop']).toMatchObject(expected);
  expect(notes.filter((note) => note.includes('Helm and kubectl'))).toHaveLength(count);
});

test('quoted scalars, and scalars outside free-form values, stay strings', async () => {
  const { hosts } = await load(shop(`namespace: no, values: { "on": 'no', a: "0644", b: 0o644 }`));
  expect(hosts[0]?.vars.addons?.['shop']).toMatchObject({ namespace: 'no', values: { on: 'no', a: '0644', b: 420 } });
});

const schema = z.object({ v: freeFormValues });

test.each([
  [['v.a=no'], 1],
  [['v.a=0644'], 1],
  [['v={ a: [off, 0b1] }'], 2],
  [['{ v: { y: { a: 1 } } }', 'v.y.b=2'], 1],
  [['v.a="no"', "v.b='0644'", 'v.c=no #1', 'v.d=1.30'], 0],
  [['v.a=no', 'v.a=false'], 0],
])('-e %j has %i ambiguous values', async (args, count) => {
  expect(findAmbiguousValues(await parseOverrides(args), schema)).toHaveLength(count);
});

test('checks the file of -e, without showing the value', async () => {
  const folder = createInventoryFolder({ '/v.yaml': 'v:\n  pin: 0471\n' });
  const problems = findAmbiguousValues(await parseOverrides([`@${folder}/v.yaml`]), schema);
  expect(problems).toMatchObject([{ origin: { line: 2 }, path: ['v', 'pin'] }]);
  expect(problems.map(({ message, fix }) => message + fix).join('')).not.toMatch(/471|313/);
});
