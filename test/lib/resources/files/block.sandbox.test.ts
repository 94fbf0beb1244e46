import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { block, blockAbsent, withBlock, withoutBlock } from '../../../../lib/resources/files/block.ts';
import { converge, shells, tempDir } from '../../../support/resource-harness.ts';

const begin = '# BEGIN n (konverge)';
const end = '# END n (konverge)';

describe('withBlock', () => {
  it.each([
    ['an empty file', '', '1\n2', `${begin}\n1\n2\n${end}\n`],
    ['the end of the file', 'a\n', '1', `a\n${begin}\n1\n${end}\n`],
    ['a last line without a newline', 'a', '1', `a\n${begin}\n1\n${end}\n`],
    ['an old block', `a\n${begin}\n0\n0\n${end}\nz\n`, '1', `a\n${begin}\n1\n${end}\nz\n`],
    ['an old block at the end, without a newline', `a\n${begin}\n0\n${end}`, '1', `a\n${begin}\n1\n${end}\n`],
    ['an up-to-date block', `a\n${begin}\n1\n${end}\nz`, '1', `a\n${begin}\n1\n${end}\nz`],
    ['several blocks', `${begin}\n0\n${end}\nx\n${begin}\n1\n${end}\n`, '1', `${begin}\n1\n${end}\nx\n`],
    ['two blocks in a row', `x\n${begin}\n0\n${end}\n${begin}\n0\n${end}\ny\n`, '1', `x\n${begin}\n1\n${end}\ny\n`],
    ['empty content', `${begin}\n0\n${end}\n`, '', `${begin}\n${end}\n`],
    ['CRLF', `a\r\n${begin}\r\n0\r\n${end}\r\nz\r\n`, '1', `a\r\n${begin}\r\n1\r\n${end}\r\nz\r\n`],
    ['CRLF, new', 'a\r\n', '1', `a\r\n${begin}\r\n1\r\n${end}\r\n`],
    ['CRLF in both', 'a\r\n', '1\r\n2', `a\r\n${begin}\r\n1\r\n2\r\n${end}\r\n`],
    ['CRLF only in the content', 'a\n', '1\r\n2', `a\n${begin}\n1\n2\n${end}\n`],
    [
      'a block of another name',
      '# BEGIN m (konverge)\n# END m (konverge)\n',
      '1',
      `# BEGIN m (konverge)\n# END m (konverge)\n${begin}\n1\n${end}\n`,
    ],
  ])('handles %s idempotently', (_, before, content, after) => {
    expect(withBlock(before, 'n', content)).toBe(after);
    expect(withBlock(after, 'n', content)).toBe(after);
  });

  it.each([
    ['no line matches', 'a\n', `a\n${begin}\n1\n${end}\n`],
    ['a new block', 'a\nMatch x\nMatch y\n', `a\n${begin}\n1\n${end}\nMatch x\nMatch y\n`],
    ['a block below the line', `a\nMatch x\n${begin}\n1\n${end}\nc\n`, `a\n${begin}\n1\n${end}\nMatch x\nc\n`],
    ['a block already above the line', `${begin}\n1\n${end}\na\nMatch x\n`, `${begin}\n1\n${end}\na\nMatch x\n`],
    ['a line without a newline', `Match x`, `${begin}\n1\n${end}\nMatch x`],
  ])('places the block above the first matching line: %s', (_, before, after) => {
    const above = (line: string): boolean => line.startsWith('Match ');
    expect(withBlock(before, 'n', '1', above)).toBe(after);
    expect(withBlock(after, 'n', '1', above)).toBe(after);
  });

  it.each([
    ['no end', `a\n${begin}\n1\n`, 'line 2'],
    ['no begin', `${end}\n`, 'line 1'],
    ['begin twice', `${begin}\n${begin}\n${end}\n`, 'line 1'],
    ['end twice', `${begin}\n${end}\n${end}\n`, 'line 3'],
  ])('refuses unpaired markers: %s', async (_, before, message) => {
    const path = join(await tempDir(), 'hosts');
    writeFileSync(path, before);
    await expect(converge('dash', block(path, { name: 'n', content: 'x' }))).rejects.toMatchObject({
      code: 'Refused',
      message: expect.stringContaining(message),
    });
    expect(readFileSync(path, 'utf8')).toBe(before);
  });
});

describe('withoutBlock', () => {
  it.each([
    ['no block', 'a\n', 'a\n'],
    ['one block', `a\n${begin}\n1\n${end}\nz`, 'a\nz'],
    ['two blocks with CRLF', `${begin}\r\n${end}\r\na\r\n${begin}\r\n1\r\n${end}\r\n`, 'a\r\n'],
    ['a block without a final newline', `a\n${begin}\n${end}`, 'a\n'],
    [
      'a block of another name',
      '# BEGIN m (konverge)\n# END m (konverge)\n',
      '# BEGIN m (konverge)\n# END m (konverge)\n',
    ],
  ])('handles %s', (_, before, after) => {
    expect(withoutBlock(before, 'n')).toBe(after);
  });

  it('blockAbsent removes only the block and preserves a private mode', async () => {
    const path = join(await tempDir(), 'curlrc');
    writeFileSync(path, 'user = "a:b"\n', { mode: 0o600 });
    await converge('dash', block(path, { name: 'n', content: 'x' }));
    expect(await converge('dash', blockAbsent(path, 'n'))).toHaveLength(1);
    expect([readFileSync(path, 'utf8'), statSync(path).mode & 0o7777]).toEqual(['user = "a:b"\n', 0o600]);
  });
});

describe.each(shells)('block, under %s', (shell) => {
  it('writes one block and is idempotent', async () => {
    const path = join(await tempDir(), 'hosts');
    writeFileSync(path, '127.0.0.1 localhost\n');
    const resource = block(path, { name: 'n', content: '10.0.0.1 a\n' });
    expect(await converge(shell, resource)).toHaveLength(1);
    expect(await converge(shell, resource)).toEqual([]);
    expect(readFileSync(path, 'utf8')).toBe(`127.0.0.1 localhost\n${begin}\n10.0.0.1 a\n${end}\n`);
  });

  it('creates a missing file only with create', async () => {
    const path = join(await tempDir(), 'new');
    const options = { name: 'n', content: 'x' };
    await expect(converge(shell, block(path, options))).rejects.toThrow('does not exist');
    await converge(shell, block(path, { ...options, create: true }));
    expect(statSync(path).mode & 0o7777).toBe(0o644);
  });

  it('sets the mode only if it is given', async () => {
    const path = join(await tempDir(), 'new');
    const options = { name: 'n', content: 'x', create: true };
    await converge(shell, block(path, { ...options, mode: 0o640 }));
    expect(await converge(shell, block(path, { ...options, mode: 0o600 }))).toEqual([
      { path: 'mode', from: '0640', to: '0600' },
    ]);
    expect(await converge(shell, block(path, options))).toEqual([]);
  });
});

it.each([
  { name: 'a\nb', content: '' },
  { name: 'n', content: `x\n${end}\n` },
])('block refuses input that would break the markers: %j', (options) => {
  expect(() => block('/x', options)).toThrow('marker');
});
