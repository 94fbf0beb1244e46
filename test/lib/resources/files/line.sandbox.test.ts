import { chownSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { editFile } from '../../../../lib/resources/files/edit.ts';
import { line } from '../../../../lib/resources/files/line.ts';
import { withLine } from '../../../../lib/resources/files/line-placement.ts';
import { converge, localWriter, noPriorChanges, probeOn, shells, tempDir } from '../../../support/resource-harness.ts';

describe('withLine', () => {
  it.each([
    ['an empty file', '', 'x=1', {}, 'x=1\n'],
    ['a missing line', 'a\n', 'x=1', {}, 'a\nx=1\n'],
    ['a last line without a newline', 'a', 'x=1', {}, 'a\nx=1\n'],
    ['an existing line', 'a\nx=1\nb\n', 'x=1', {}, 'a\nx=1\nb\n'],
    ['an existing last line without a newline', 'a\nx=1', 'x=1', {}, 'a\nx=1'],
    ['three copies of the line', 'x=1\na\nx=1\nb\nx=1\n', 'x=1', {}, 'x=1\na\nb\n'],
    ['the line as a prefix of another', 'x=10\n', 'x=1', {}, 'x=10\nx=1\n'],
    ['a match', 'a\nx=0\nb\n', 'x=1', { match: /^x=/ }, 'a\nx=1\nb\n'],
    ['a match on a last line without a newline', 'a\nx=0', 'x=1', { match: /^x=/ }, 'a\nx=1'],
    ['several matches', 'x=7\na\nx=8\nb\n', 'x=1', { match: /^x=/ }, 'x=1\na\nb\n'],
    [
      'a second match inside a Match section',
      'X no\nMatch User a\nX no\n',
      'X yes',
      { match: /^X /, path: '/etc/ssh/sshd_config' },
      'X yes\nMatch User a\nX no\n',
    ],
    ['a lone CR in the line', 'x=a\rb\n', 'x=1', { match: /^x=.+$/ }, 'x=1\n'],
    ['a line separator in the line', 'x=a\xe2\x80\xa8b\n', 'x=1', { match: /^x=.+$/m }, 'x=1\n'],
    ['a non-ASCII pattern', 'x=\xc3\xa9\n\xff\n', 'x=1', { match: /^x=é$/ }, 'x=1\n\xff\n'],
    ['several matches that differ from the line', '#x\n#x\n', 'x', { match: /^#x/ }, 'x\n'],
    ['a match after the line', 'x\n#x\n', 'x', { match: /^#x/ }, 'x\n'],
    ['a match and the line elsewhere', 'x=1\na\nx=0\n', 'x=1', { match: /^x=/ }, 'x=1\na\n'],
    ['a match that is the line', 'x=7\nx=1\n', 'x=1', { match: /^x=/ }, 'x=1\n'],
    ['no match, but the line', 'x=1\n', 'x=1', { match: /^#x/ }, 'x=1\n'],
    ['no match, no line', 'a\n', 'x=1', { match: /^#x/ }, 'a\nx=1\n'],
    ['a pattern with the g and y flags', 'x=0\nx=0\n', 'x=1', { match: /^x=0/gy }, 'x=1\n'],
    ['a pattern with the i flag', 'X=0\n', 'x=1', { match: /^x=/i }, 'x=1\n'],
    ['insertion after a match', '[a]\n[b]\n', 'x=1', { after: /^\[a\]/ }, '[a]\nx=1\n[b]\n'],
    ['insertion after the last of several matches', '[a]\n[a]\nq\n', 'x=1', { after: /^\[a\]/ }, '[a]\n[a]\nx=1\nq\n'],
    ['insertion after a last line without a newline', 'q\n[a]', 'x=1', { after: /^\[a\]/ }, 'q\n[a]\nx=1\n'],
    ['`after` without a match', 'q\n', 'x=1', { after: /^\[a\]/ }, 'q\nx=1\n'],
    ['an existing line above the `after` match', 'x=1\na=1\n', 'x=1', { after: /^a=/ }, 'x=1\na=1\n'],
    ['CRLF, new', 'a\r\nb\r\n', 'x=1', {}, 'a\r\nb\r\nx=1\r\n'],
    ['CRLF, a match', 'a\r\nx=0\r\nb\r\n', 'x=1', { match: /^x=.$/ }, 'a\r\nx=1\r\nb\r\n'],
    ['CRLF with an existing line', 'x=1\r\n', 'x=1', {}, 'x=1\r\n'],
    ['empty lines', '\n\na\n\n', 'x=1', {}, '\n\na\n\nx=1\n'],
  ])('handles %s idempotently', (_, before, desired, options, after) => {
    expect(withLine(before, desired, options)).toBe(after);
    expect(withLine(after, desired, options)).toBe(after);
  });
});

describe.each(shells)('line, under %s', (shell) => {
  it('edits the file and preserves its owner and mode', async () => {
    const path = join(await tempDir(), 'config');
    writeFileSync(path, 'SELINUX=enforcing\n', { mode: 0o600 });
    chownSync(path, 1, 2);
    const resource = line(path, { line: 'SELINUX=permissive', match: /^SELINUX=/ });
    expect(resource.id).toBe(`${path}: SELINUX=permissive`);
    expect(await converge(shell, resource)).toEqual([
      {
        path: 'write line',
        text: { before: '•••••\n', after: 'SELINUX=permissive\n' },
      },
    ]);
    expect(await converge(shell, resource)).toEqual([]);
    const { mode, uid, gid } = statSync(path);
    expect([mode & 0o7777, uid, gid]).toEqual([0o600, 1, 2]);
  });

  it('shows only the new lines of a private file', async () => {
    const path = join(await tempDir(), 'private');
    writeFileSync(path, 'password=y\nx=0\nz\n', { mode: 0o600 });
    const [change] = await converge(shell, line(path, { line: 'x=1', match: /^x=/ }));
    expect(change?.text).toEqual({ before: '•••••\n', after: 'x=1\n' });
    expect(readFileSync(path, 'utf8')).toBe('password=y\nx=1\nz\n');
  });

  it('does not write a file that was modified after the probe', async () => {
    const path = join(await tempDir(), 'busy');
    writeFileSync(path, 'a\n');
    const resource = line(path, { line: 'x' });
    const state = await probeOn(shell, resource);
    writeFileSync(path, 'b\n');
    const applied = resource.apply(localWriter(shell), state, noPriorChanges);
    await expect(applied).rejects.toMatchObject({ details: { fix: 'run again', touched: false } });
    expect(readFileSync(path, 'utf8')).toBe('b\n');
  });

  it('preserves the bytes of a file that is not UTF-8', async () => {
    const path = join(await tempDir(), 'latin');
    writeFileSync(path, Buffer.from([0xe9, 0x0a, 0xff, 0x0a]));
    await converge(shell, line(path, { line: 'é' }));
    expect([...readFileSync(path)]).toEqual([0xe9, 0x0a, 0xff, 0x0a, 0xc3, 0xa9, 0x0a]);
  });

  it('refuses a missing file, a symlink and a directory', async () => {
    const dir = await tempDir();
    writeFileSync(join(dir, 'real'), 'a\n');
    symlinkSync('real', join(dir, 'link'));
    for (const [path, message] of [
      [join(dir, 'none'), /does not exist/],
      [join(dir, 'link'), /is a symlink to real/],
      [dir, /is a directory/],
    ] as const) {
      await expect(converge(shell, line(path, { line: 'x' }))).rejects.toThrow(message);
    }
    expect(readFileSync(join(dir, 'real'), 'utf8')).toBe('a\n');
  });
});

describe('line', () => {
  it('reports the diff for a missing file', () => {
    expect(line('/x', { line: 'a' }).diff({ type: 'absent' }, noPriorChanges)).toEqual([
      { path: 'write line', text: { before: '', after: 'a\n' } },
    ]);
  });

  it('refuses a value with a line break', () => {
    expect(() => line('/x', { line: 'a\nb' })).toThrow('is not a single line');
  });

  it('has the line as its restart trigger', () => {
    expect(line('/x', { line: 'a' }).evidence?.digest).toMatch(/^ca978112/);
  });
});

it('editFile fails with ProbeFailed if the probe output cannot be parsed', async () => {
  const run = () => Promise.resolve({ code: 0, stdout: Buffer.from('x\n'), stderr: Buffer.alloc(0), ms: 1 });
  await expect(editFile({ ...localWriter(), run }, '/etc/x', { edit: String })).rejects.toMatchObject({
    code: 'ProbeFailed',
    message: expect.stringContaining('/etc/x'),
  });
});
