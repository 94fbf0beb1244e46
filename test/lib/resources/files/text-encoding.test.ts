import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { AnyResource, Writer } from '../../../../lib/resources/contract.ts';
import { block, blockAbsent, edit, ini, iniSectionAbsent, line } from '../../../../lib/resources/files/index.ts';
import { withExcludes } from '../../../../lib/resources/packages/dnf-excludes.ts';
import { setEntry } from '../../../../lib/resources/system/fstab.ts';
import { assertProperty } from '../../../fuzz/property.ts';

const prior = { changed: () => false };
const bytes = (text: string) => Buffer.from(text, 'latin1');

/** Returns what the resource writes over `content`, using a stub for the host. @throws the resource's refusal */
async function written(resource: AnyResource, content: Buffer, head = '81a4 0 0 root:root\n'): Promise<Buffer> {
  const state = resource.probe.parse(Buffer.concat([bytes(head), content]));
  const refusal = resource.refuse?.(state);
  if (refusal !== undefined) throw refusal;
  let result = content;
  const host: Writer = {
    host: 'stub',
    upload: () => Promise.resolve(),
    async run(_script, { stdin } = {}) {
      if (Buffer.isBuffer(stdin)) result = stdin;
      return { code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 0 };
    },
  };
  if (resource.diff(state, prior).length > 0) await resource.apply(host, state, prior);
  return result;
}

const marked = (text: string) => `# BEGIN b (konverge)\n${text}\n# END b (konverge)\n`;

/** Each resource, a part of a file, and what that part becomes. */
const edits: [string, AnyResource, string, string][] = [
  ['edit', edit('/x', { name: 'n', each: (text) => text.replace('k=old', 'k=new') }), 'k=old\n', 'k=new\n'],
  [
    'edit that deletes',
    edit('/x', { name: 'n', each: (text) => (text === 'k=old' ? undefined : text) }),
    'k=old\n',
    '',
  ],
  ['line', line('/x', { line: 'k=new', match: /^k=/ }), 'k=old\n', 'k=new\n'],
  ['block', block('/x', { name: 'b', content: 'new' }), marked('old'), marked('new')],
  ['blockAbsent', blockAbsent('/x', 'b'), marked('old'), ''],
  ['ini', ini('/x', { section: 's', values: { k: 'new' } }), '[s]\nk=old\n[o]\n', '[s]\nk=new\n[o]\n'],
  ['iniSectionAbsent', iniSectionAbsent('/x', 's'), '[s]\nk=old\n[o]\n', '[o]\n'],
];

// Latin-1, Shift-JIS with a backslash as its second byte, overlong and truncated UTF-8, an encoded surrogate, NUL and CR.
const fragment = fc.oneof(
  fc.constantFrom('gr\xFCn', '\x95\x5C', '\xC0\xAF', '\xE2\x82', '\xED\xB2\x80', '\xF0\x9F\x98\x80', '\0', '\rx', ' '),
  fc.integer({ min: 0x80, max: 0xff }).map((byte) => String.fromCharCode(byte)),
);
const foreignText = fc.array(fragment, { maxLength: 5 }).map((parts) => `other${parts.join('')}.`);
const linesOf = (text: fc.Arbitrary<string>) =>
  fc.array(fc.tuple(text, fc.constantFrom('\n', '\r\n')), { maxLength: 3 }).map((rows) => rows.flat().join(''));

it.each(edits)('%s keeps all other bytes', (_, resource, before, after) =>
  assertProperty(
    [fc.constantFrom('', '\xEF\xBB\xBF'), linesOf(foreignText), linesOf(foreignText)],
    async (mark, a, b) => {
      // A block takes the line ending of the first line.
      const head = a === '' ? mark : `${mark}first\n${a}`;
      const tail = b === '' ? '' : `last\n${b}`;
      expect(await written(resource, bytes(head + before + tail))).toEqual(bytes(head + after + tail));
    },
  ),
);

it.each(edits)('%s edits UTF-16, with or without a byte order mark', (_, resource, before, after) =>
  assertProperty(
    [fc.constantFrom('', '\uFEFF'), fc.boolean(), linesOf(fc.constantFrom('grün', '上の値', '😀', 'a'))],
    async (mark, isBigEndian, others) => {
      const encode = (part: string) => {
        const encoded = Buffer.from(`${mark}${others === '' ? '' : '値\n'}${others}${part}end\n`, 'utf16le');
        return isBigEndian ? encoded.swap16() : encoded;
      };
      expect(await written(resource, encode(before))).toEqual(encode(after));
    },
  ),
);

it('edit keeps the other bytes of a line that it changes', () =>
  assertProperty([foreignText, foreignText], async (start, end) => {
    const resource = edit('/x', { name: 'n', each: (text) => text.replace(':pw:', ':é:') });
    expect(await written(resource, bytes(`${start}:pw:${end}\n`))).toEqual(bytes(`${start}:\xC3\xA9:${end}\n`));
  }));

it.each<[string, (text: string) => string | undefined, string, string]>([
  ['replaces U+FFFD', (text) => text.replaceAll('\uFFFD', '?'), 'gr\xFCn \xE2\x82\n', 'gr?n ?\n'],
  [
    'repairs one word',
    (text) => text.replaceAll('gr\uFFFD\uFFFDe', 'size'),
    '\xE9 gr\xF6\xDFe \xE8\n',
    '\xE9 size \xE8\n',
  ],
  ['makes another change too', (text) => text.replace('a', 'b').replace('\uFFFD', ''), 'a\xFC\n', 'b\n'],
  ['deletes lines with U+FFFD', (text) => (text.includes('\uFFFD') ? undefined : text), 'a\xFC\nb\n', 'b\n'],
  ['keeps lines with a given byte', (text) => (text === 'a\uDCFC' ? text : undefined), 'a\xFC\nb\n', 'a\xFC\n'],
])('an edit that %s finds bytes that are not UTF-8', async (_, each, before, after) => {
  const resource = edit('/x', { name: 'n', each });
  expect(await written(resource, bytes(before))).toEqual(bytes(after));
  expect(await written(resource, bytes(after))).toEqual(bytes(after));
});

it('edit can remove a byte order mark', async () => {
  const resource = edit('/x', { name: 'n', each: (text) => text.replace(/^\uFEFF/, '') });
  expect(await written(resource, Buffer.from('\uFEFFa\n'))).toEqual(bytes('a\n'));
});

it.each([
  ['UTF-32', '\xFF\xFE\0\0k\0\0\0'],
  ['UTF-32', 'k\0\0\0=\0\0\0'],
  ['damaged', '\xFF\xFEk\0=\0o'],
  ['damaged', '\xFF\xFEk\0\0\xD8\n\0'],
  ['another encoding', '\xFF\xFEk\0\n\0k=1\n'],
])('every edit refuses %s: %j', async (cause, content) => {
  for (const [, resource] of edits) await expect(written(resource, bytes(content))).rejects.toThrow(cause);
});

it.each(['k=old\rother\r', 'k=old\rother=1\nlast\n'])('line and ini refuse to lose a line of %j', async (content) => {
  for (const resource of [line('/x', { line: 'k=new', match: /^k=/ }), ini('/x', { values: { k: 'new' } })])
    await expect(written(resource, bytes(content))).rejects.toThrow('lone CR');
});

it('ini does not read a file whose lines end in CR as one line', async () => {
  for (const resource of [ini('/x', { section: 's', values: { k: null } }), iniSectionAbsent('/x', 's')])
    await expect(written(resource, bytes('[o]\r[s]\rk=old\r'))).rejects.toThrow('lone CR');
});

it('fstab and dnf.conf keep their other bytes', () =>
  assertProperty([linesOf(foreignText.map((text) => `#${text}`))], async (others) => {
    const entry = { source: 'none', path: '/m', type: 'tmpfs', options: 'defaults', dump: 0, pass: 0 };
    const fstab = `#\n${others}none /m tmpfs defaults 0 0\n`;
    expect(setEntry(`#\n${others}`, '/m', entry)).toBe(fstab);
    expect(withExcludes(`[main]\nexcludepkgs=\xC3\xA0b\n\xA0x=1\n${others}`, { names: ['c'], held: true })).toBe(
      `[main]\nexcludepkgs=\xC3\xA0b c\n\xA0x=1\n${others}`,
    );
  }));
