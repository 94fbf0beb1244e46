import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { findAmbiguousValues, freeFormValues } from '../../../lib/inventory/free-form.ts';
import { readGoScalar } from '../../../lib/inventory/go-yaml.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { toPlainValue } from '../../../lib/inventory/tree.ts';
import { parseVarsYaml } from '../../../lib/inventory/yaml-tree.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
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

const scalars =
  `y Y n N yes Yes YES yEs no No NO on On ON oN off Off OFF true True tRue nULL 0 80 -1 +1 0644 -0644 +0644 00 07
  08 0189 0_7 0_8 1_000 1_ _1 -_1 1_0.5 .5_0 ._5 0b11 -0b11 0B11 0b-1 0b2 0x1F 0X1f -0x1f 0x_f 0x 0o17 0O17 -0o17 1e3 1e1_0 1. .5
  +.5 010.5 1.5 1.30 1.0 3.14159265 0.00001 12:30 2020-01-01 2020-01-01T10:00:00Z 1.2.3 1Gi =`.split(/\s+/);

const maps = [
  ...scalars.flatMap((text) => [`{ a: ${text} }`, `{ ${text} : 1 }`, `{ "${text}": '${text}' }`]),
  '{ a: !!str no }',
  '{ a: !!int 0644 }',
  '{ a: 1, <<: { a: 2 } }',
  '{ <<: { a: 2 }, a: 1 }',
  '{ <<: { a: 1 }, <<: { a: 2 } }',
  '{ <<: [{ a: 1 }, { a: 2 }] }',
  '{ <<: { on: 1 } }',
  '{ <<: { a: no } }',
];

test.each(['3.19.0', '4.2.0'])('notes exactly what Helm %s reads differently', async (version) => {
  const folder = createInventoryFolder({
    '/chart/Chart.yaml': 'apiVersion: v2\nname: chart\nversion: 1.0.0\n',
    '/chart/templates/values.yaml': 'values: {{ toJson .Values.maps }}\n',
    '/values.yaml': `maps:\n${maps.map((map) => `- ${map}\n`).join('')}`,
  });
  const helm = join((await installClusterPrograms()).helm, version, 'helm');
  const options = { cwd: folder, env: { HOME: folder }, encoding: 'utf8' } as const;
  const output = execFileSync(helm, ['template', './chart', '-f', 'values.yaml'], options);
  const read = z.array(z.record(z.string(), z.unknown())).parse(JSON.parse(/^values: (.*)/m.exec(output)?.[1] ?? ''));
  const trees = maps.map((map) => parseVarsYaml(`v: ${map}`, 'all.yaml', {}).tree);
  const differing = maps.filter((_, i) => {
    const tree = trees[i];
    return JSON.stringify(tree && toPlainValue(tree)) !== JSON.stringify({ v: read[i] });
  });
  const noted = maps.filter((_, i) => trees[i] !== undefined && findAmbiguousValues(trees[i], schema).length > 0);
  expect(noted).toEqual(differing);
  expect(scalars.map((text) => readGoScalar(text) ?? text)).toEqual(scalars.map((_, i) => read[i * 3]?.['a']));
});
