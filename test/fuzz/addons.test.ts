import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseRange, rangesOverlap } from '../../cluster/features/addons/address-range.ts';
import { listAddons, orderAddons } from '../../cluster/features/addons/entries.ts';
import { assertProperty, hostileText } from './property.ts';

test('a parsed address range means the same in the form that MetalLB gets', () => {
  const address = fc.oneof(fc.ipV4(), fc.ipV6());
  const text = fc.oneof(
    hostileText(5),
    address,
    fc.tuple(address, address).map((ends) => ends.join('-')),
    fc.tuple(fc.constantFrom('0.0.0.0', '10.0.0.0', 'fd00::'), fc.nat(130)).map((parts) => parts.join('/')),
  );
  return assertProperty([text], (input) => {
    const ranges = [parseRange(input) ?? []].flat();
    expect(ranges.map((range) => parseRange(range.text))).toEqual(ranges);
    expect(ranges.filter((range) => !rangesOverlap(range, range))).toEqual([]);
  });
});

test('add-ons are ordered as their `after` says, or a real cycle is named', () => {
  const name = fc.constantFrom('a', 'b', 'c', 'd', 'constructor', 'metallb');
  return assertProperty([fc.dictionary(name, fc.array(name, { maxLength: 2 }))], (graph) => {
    const edges = new Map<string, string[]>(Object.entries(graph));
    const addons = Object.fromEntries([...edges].map(([key, after]) => [key, { after }]));
    const { ordered, cycle } = orderAddons(listAddons({ addons }));
    const names = ordered.map((entry) => entry.name);
    expect(names.toSorted()).toEqual([...edges.keys()].toSorted());
    const isSorted = names.every((key, i) => (edges.get(key) ?? []).every((earlier) => names.indexOf(earlier) < i));
    expect(isSorted).toBe(cycle === undefined);
    expect((cycle ?? []).slice(1).filter((key, i) => !edges.get(cycle?.[i] ?? '')?.includes(key))).toEqual([]);
  });
});
