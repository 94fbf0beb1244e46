import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { findAmbiguousValues, freeFormValues } from '../../../lib/inventory/free-form.ts';
import { readGoScalar } from '../../../lib/inventory/go-yaml.ts';
import { toPlainValue } from '../../../lib/inventory/tree.ts';
import { parseVarsYaml } from '../../../lib/inventory/yaml-tree.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { createInventoryFolder } from '../../support/inventory.ts';

const schema = z.object({ v: freeFormValues });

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
