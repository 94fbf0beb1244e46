import { expect, it } from 'vitest';
import { parseYamlDocument, yamlToValue } from '../../../lib/core/yaml.ts';

it('resolves an alias that is used more than a hundred times', () => {
  const value = yamlToValue(parseYamlDocument(`d: &d {a: 1}\nlist: [${'*d, '.repeat(120)}]\n`));
  expect(value).toEqual({ d: { a: 1 }, list: Array.from({ length: 120 }, () => ({ a: 1 })) });
});

it('rejects aliases that stand for a billion values', () => {
  const levels = Array.from({ length: 9 }, (_, i) => `l${i + 1}: &l${i + 1} [${`*l${i}, `.repeat(10)}]\n`);
  expect(() => yamlToValue(parseYamlDocument(`l0: &l0 a\n${levels.join('')}`))).toThrow('cannot resolve YAML aliases');
});
