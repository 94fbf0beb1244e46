import { describe, expect, test } from 'vitest';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { formatOrigin, originAt, toPlainValue } from '../../../lib/inventory/tree.ts';
import { createInventoryFolder, rejectionMessage } from '../../support/inventory.ts';

const parse = async (...args: string[]) => toPlainValue(await parseOverrides(args, { PASS: 'x' }));

describe('-e', () => {
  test.each<readonly [string, unknown]>([
    ['a.b=1', { a: { b: 1 } }],
    ['a=text with blanks', { a: 'text with blanks' }],
    ['a=true', { a: true }],
    ['a=[x, y]', { a: ['x', 'y'] }],
    ['a={ b: 1 }', { a: { b: 1 } }],
    ['a=1.30', { a: '1.30' }],
    ['a=1.3', { a: 1.3 }],
    ["a='1'", { a: '1' }],
    ['a=', { a: '' }],
    ['a=x: y: z', { a: 'x: y: z' }],
    ['a=b=c', { a: 'b=c' }],
    ['sysctl."net.ipv4.ip_forward"=1', { sysctl: { 'net.ipv4.ip_forward': 1 } }],
    ['{ a: { b: 1 } }', { a: { b: 1 } }],
    ['{"a": !env PASS}', { a: 'x' }],
    ['a.b=!env PASS', { a: { b: 'x' } }],
  ])('parses %s', async (text, vars) => {
    expect(await parse(text)).toEqual(vars);
  });

  test('later arguments win, and maps are merged', async () => {
    expect(await parse('a.b=1', 'a.c=2', '{ a: { b: 3 } }')).toEqual({ a: { b: 3, c: 2 } });
    expect(await parse()).toEqual({});
  });

  test('reads @file, and reports a missing file', async () => {
    const folder = createInventoryFolder({ 'more.yaml': 'a:\n  b: 1\n' });
    const tree = await parseOverrides([`@${folder}/group_vars/more.yaml`]);
    expect(formatOrigin(originAt(tree, ['a', 'b']))).toBe(`${folder}/group_vars/more.yaml:2:3`);
    expect(await rejectionMessage(parseOverrides(['@/nowhere.yaml']))).toContain(
      '-e @/nowhere.yaml cannot be read: ENOENT',
    );
  });

  test('reports an unset environment variable at its var', async () => {
    expect(await rejectionMessage(parseOverrides(['a.b=!env NOWHERE'], {}))).toContain(
      'a.b: the environment variable NOWHERE is not set',
    );
  });

  test('keeps the value out of the origin', async () => {
    expect(
      formatOrigin(originAt(await parseOverrides(['keepalived.authPass=hunter2']), ['keepalived', 'authPass'])),
    ).toBe('-e keepalived.authPass');
  });

  test.each(['word', '=x', '.=x'])('rejects %s', async (text) => {
    expect(await rejectionMessage(parseOverrides([text]))).toBe(`-e ${text}: not a var`);
  });

  test('rejects a duplicate key', async () => {
    expect(await rejectionMessage(parseOverrides(['{ a: 1, a: 2 }']))).toContain(
      '-e:1:9  a: is set twice, first at -e:1:3',
    );
  });
});
