import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { block, blockAbsent, withBlock, withoutBlock } from '../../../../lib/resources/files/block.ts';
import { converge, shells, tempDir } from '../../../support/resource-harness.ts';

const b = '# BEGIN n (konverge)';
const e = '# END n (konverge)';

describe('withBlock', () => {
  it.each([
    ['an empty file', '', '1\n2', `${b}\n1\n2\n${e}\n`],
    ['the end of the file', 'a\n', '1', `a\n${b}\n1\n${e}\n`],
    ['a last line without end', 'a', '1', `a\n${b}\n1\n${e}\n`],
    ['an old block', `a\n${b}\n0\n0\n${e}\nz\n`, '1', `a\n${b}\n1\n${e}\nz\n`],
    ['an old block at the end, without line end', `a\n${b}\n0\n${e}`, '1', `a\n${b}\n1\n${e}\n`],
    ['as wished already', `a\n${b}\n1\n${e}\nz`, '1', `a\n${b}\n1\n${e}\nz`],
    ['several blocks', `${b}\n0\n${e}\nx\n${b}\n1\n${e}\n`, '1', `${b}\n1\n${e}\nx\n`],
    ['two blocks in a row', `x\n${b}\n0\n${e}\n${b}\n0\n${e}\ny\n`, '1', `x\n${b}\n1\n${e}\ny\n`],
    ['empty content', `${b}\n0\n${e}\n`, '', `${b}\n${e}\n`],
    ['CRLF', `a\r\n${b}\r\n0\r\n${e}\r\nz\r\n`, '1', `a\r\n${b}\r\n1\r\n${e}\r\nz\r\n`],
    ['CRLF, new', 'a\r\n', '1', `a\r\n${b}\r\n1\r\n${e}\r\n`],
    ['CRLF in both', 'a\r\n', '1\r\n2', `a\r\n${b}\r\n1\r\n2\r\n${e}\r\n`],
    ['CRLF in the content alone', 'a\n', '1\r\n2', `a\n${b}\n1\n2\n${e}\n`],
    [
      'a block of another name',
      '# BEGIN m (konverge)\n# END m (konverge)\n',
      '1',
      `# BEGIN m (konverge)\n# END m (konverge)\n${b}\n1\n${e}\n`,
    ],
  ])('%s', (_, before, content, after) => {
    expect(withBlock(before, 'n', content)).toBe(after);
    expect(withBlock(after, 'n', content)).toBe(after);
  });

  it.each([
    ['no such line', 'a\n', `a\n${b}\n1\n${e}\n`],
    ['new', 'a\nMatch x\nMatch y\n', `a\n${b}\n1\n${e}\nMatch x\nMatch y\n`],
    ['below it', `a\nMatch x\n${b}\n1\n${e}\nc\n`, `a\n${b}\n1\n${e}\nMatch x\nc\n`],
    ['above it already', `${b}\n1\n${e}\na\nMatch x\n`, `${b}\n1\n${e}\na\nMatch x\n`],
    ['where a line had no end', `Match x`, `${b}\n1\n${e}\nMatch x`],
  ])('above the first line that is said: %s', (_, before, after) => {
    const above = (line: string): boolean => line.startsWith('Match ');
    expect(withBlock(before, 'n', '1', above)).toBe(after);
    expect(withBlock(after, 'n', '1', above)).toBe(after);
  });

  it.each([
    ['no end', `a\n${b}\n1\n`, 'line 2'],
    ['no begin', `${e}\n`, 'line 1'],
    ['begin twice', `${b}\n${b}\n${e}\n`, 'line 1'],
    ['end twice', `${b}\n${e}\n${e}\n`, 'line 3'],
  ])('refuses markers that do not pair up: %s', async (_, before, message) => {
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
    ['none there', 'a\n', 'a\n'],
    ['one', `a\n${b}\n1\n${e}\nz`, 'a\nz'],
    ['two, with CRLF', `${b}\r\n${e}\r\na\r\n${b}\r\n1\r\n${e}\r\n`, 'a\r\n'],
    ['without a line end', `a\n${b}\n${e}`, 'a\n'],
    ['one of another name', '# BEGIN m (konverge)\n# END m (konverge)\n', '# BEGIN m (konverge)\n# END m (konverge)\n'],
  ])('%s', (_, before, after) => {
    expect(withoutBlock(before, 'n')).toBe(after);
  });

  it('a private file stays private, and loses the block alone', async () => {
    const path = join(await tempDir(), 'curlrc');
    writeFileSync(path, 'user = "a:b"\n', { mode: 0o600 });
    await converge('dash', block(path, { name: 'n', content: 'x' }));
    expect(await converge('dash', blockAbsent(path, 'n'))).toHaveLength(1);
    expect([readFileSync(path, 'utf8'), statSync(path).mode & 0o7777]).toEqual(['user = "a:b"\n', 0o600]);
  });
});

describe.each(shells)('block, under %s', (shell) => {
  it('keeps one block in a file', async () => {
    const path = join(await tempDir(), 'hosts');
    writeFileSync(path, '127.0.0.1 localhost\n');
    const wish = block(path, { name: 'n', content: '10.0.0.1 a\n' });
    expect(await converge(shell, wish)).toHaveLength(1);
    expect(await converge(shell, wish)).toEqual([]);
    expect(readFileSync(path, 'utf8')).toBe(`127.0.0.1 localhost\n${b}\n10.0.0.1 a\n${e}\n`);
  });

  it('makes the file only when told to', async () => {
    const path = join(await tempDir(), 'new');
    const wish = { name: 'n', content: 'x' };
    await expect(converge(shell, block(path, wish))).rejects.toThrow('does not exist');
    await converge(shell, block(path, { ...wish, create: true }));
    expect(statSync(path).mode & 0o7777).toBe(0o644);
  });

  it('sets the mode when it is wished for', async () => {
    const path = join(await tempDir(), 'new');
    const wish = { name: 'n', content: 'x', create: true };
    await converge(shell, block(path, { ...wish, mode: 0o640 }));
    expect(await converge(shell, block(path, { ...wish, mode: 0o600 }))).toEqual([
      { path: 'mode', from: '0640', to: '0600' },
    ]);
    expect(await converge(shell, block(path, wish))).toEqual([]);
  });
});

it.each([
  { name: 'a\nb', content: '' },
  { name: 'n', content: `x\n${e}\n` },
])('refuses what would break the block: %j', (wish) => {
  expect(() => block('/x', wish)).toThrow('marker');
});
