import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { firewallRule } from '../../../../lib/index.ts';
import { overlaps } from '../../../../lib/resources/firewall/effect.ts';
import { listRelated } from '../../../../lib/resources/firewall/overlap.ts';
import type { Traffic } from '../../../../lib/resources/firewall/rule.ts';
import { formatSections } from '../../../../lib/script/sections.ts';
import { assertProperty } from '../../../fuzz/property.ts';

const port = fc.constantFrom(1, 22, 31, 32, 80, 1023, 1024, 32_768, 65_535);
const source = fc.constantFrom(undefined, '0.0.0.0/0', '10.0.0.0/8', '10.0.0.5/32', '11.0.0.0/8', '::/0', 'a00::/8');
const traffic = fc
  .tuple(port, port, source)
  .map(([a, b, from]): Traffic => ({ first: Math.min(a, b), last: Math.max(a, b), protocol: 'tcp', from }));

test('no item that overlaps is left out, and the order stays', () =>
  assertProperty([fc.array(traffic, { minLength: 8 }), traffic], (items, wanted) => {
    const overlapping = (list: readonly Traffic[]) => list.filter((item) => overlaps(item, wanted));
    expect(overlapping(listRelated(items, wanted))).toEqual(overlapping(items));
  }));

test.each<[string, (i: number) => Traffic]>([
  ['ports', (i) => ({ first: i + 1, last: i + 1, protocol: 'tcp', from: undefined })],
  ['sources', (i) => ({ first: 22, last: 22, protocol: 'tcp', from: `10.0.${i}.0/24` })],
])('a rule is not compared with those for other %s', (_name, create) => {
  const items = Array.from({ length: 200 }, (_, i) => create(i));
  expect(listRelated(items, create(77))).toEqual([create(77)]);
});

test('rules that share an output share its state', () => {
  const output = Buffer.from(formatSections({ login: '\n', ufw: 'active\n' }));
  expect(firewallRule('80/tcp').probe.parse(output)).toBe(firewallRule('443/tcp').probe.parse(output));
});
