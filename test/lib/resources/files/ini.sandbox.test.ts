import { expect, it } from 'vitest';
import { secret } from '../../../../lib/core/secret.ts';
import type { Resource } from '../../../../lib/resources/contract.ts';
import type { TextState } from '../../../../lib/resources/files/edit.ts';
import {
  block,
  blockAbsent,
  edit,
  file,
  type IniOptions,
  ini,
  iniSectionAbsent,
  line,
} from '../../../../lib/resources/files/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { makeTree, modeAndOwner, readTree } from '../../../support/file-trees.ts';
import { converge, noPriorChanges, tempDir } from '../../../support/resource-harness.ts';

function edited(resource: Resource<TextState>, text: string): string {
  const state = resource.probe.parse(Buffer.from(`81a4 0 0 root:root\n${text}`));
  return resource.diff(state, noPriorChanges)[0]?.text?.after ?? text;
}

it.each<[string, IniOptions['values'], string]>([
  ['', { k: 1, b: true }, '[s]\nk = 1\nb = true\n'],
  ['[o]\nk=0', { k: 1 }, '[o]\nk=0\n\n[s]\nk = 1\n'],
  ['[s]\r\n\tk=0\r\n', { k: 'à', n: '' }, '[s]\r\n\tk=à\r\nn =\r\n'],
  ['\uFEFF[ s ] ; note\nk   =  1 \n', { k: 1 }, '\uFEFF[ s ] ; note\nk   =  1 \n'],
  ['[s]\n;k = 0\nkk = 0\n\n# about o\n[o]\n', { k: 'a=b' }, '[s]\n;k = 0\nkk = 0\nk = a=b\n\n# about o\n[o]\n'],
  ['[s]\nk = 0\n[o]\nk = 0\n[s]\nk = 2\n', { k: 1 }, '[s]\nk = 1\n[o]\nk = 0\n[s]\n'],
  ['[s]\nk = 0\nz = 0\n', { k: ['', 'a'] }, '[s]\nk =\nk = a\nz = 0\n'],
  ['[s]\nflag\na =\nb=\nk = 0\n', { flag: 1, a: 2, b: 3, k: null }, '[s]\nflag = 1\na = 2\nb=3\n'],
  ['[o]\n', { k: null }, '[o]\n'],
  ['\uFEFF[s]\nk = 0\n', { k: 1, n: 2 }, '\uFEFF[s]\nk = 1\nn = 2\n'],
  [
    '[s]\nignoreip = 10.0.0.1\n  10.0.0.2\n# c\n  ::1\nz = 0\n',
    { ignoreip: '10.0.0.1' },
    '[s]\nignoreip = 10.0.0.1\n# c\nz = 0\n',
  ],
  ['[s]\nk = a[x=1]\n  b[x=2]\nz = 0\n', { k: null }, '[s]\nz = 0\n'],
  ['[s]\nk=a \\\n  B=2\nz=C:\\\ny=0\n', { k: 1, z: 2 }, '[s]\nk=1\nz=2\ny=0\n'],
  ['[s]\nk = 0\n  other = 1\n  flag\n', { k: 1, other: [2, 3] }, '[s]\nk = 1\n  other = 2\n  other = 3\n  flag\n'],
  ['[s]\nlist = a\n  k\n', { k: 1 }, '[s]\nlist = a\n  k\nk = 1\n'],
])('ini turns %j with %j into %j', (before, values, after) => {
  const resource = ini('/x', { section: 's', values });
  expect([edited(resource, before), edited(resource, after)]).toEqual([after, after]);
});

it('ini writes keys without a value', () => {
  const resource = ini('/x', { section: 's', values: {}, bareKeys: ['a', 'b', 'c'] });
  const after = '[s]\na\nb\nc\n';
  expect([edited(resource, '[s]\na = 1\nb\n'), edited(resource, after)]).toEqual([after, after]);
});

it('line creates a missing file only with create', async () => {
  const dir = await tempDir();
  await expect(converge('dash', line(`${dir}/f`, { line: 'a' }))).rejects.toMatchObject({ code: 'Refused' });
  await converge('dash', line(`${dir}/f`, { line: 'a', create: true, mode: 0o600 }));
  await converge('dash', line(`${dir}/f`, { line: 'b', create: true }));
  expect([readTree(dir), modeAndOwner(dir, 'f')]).toEqual([{ f: 'a\nb\n' }, '600 0:0']);
});

it('file with replace: false writes its content only once, and still sets the mode', async () => {
  const dir = await tempDir();
  await converge('dash', file(`${dir}/f`, { content: 'first', replace: false }));
  expect(await converge('dash', file(`${dir}/f`, { content: 'second', replace: false }))).toEqual([]);
  await converge('dash', file(`${dir}/f`, { content: 'second', replace: false, mode: 0o600 }));
  expect([readTree(dir), modeAndOwner(dir, 'f')]).toEqual([{ f: 'first' }, '600 0:0']);
});

it('ini puts a key without a section above the first one', () => {
  expect(edited(ini('/x', { values: { k: 1 }, separator: '=' }), '[s]\nk=0\n')).toBe('k=1\n[s]\nk=0\n');
});

it('iniSectionAbsent keeps the comment of the next section', () => {
  expect(edited(iniSectionAbsent('/x', 's'), 'a=1\n[s]\n#k\nk=1\n\n# o\n[o]\n[s]\n#z\n')).toBe('a=1\n# o\n[o]\n');
});

it('ini creates a private file for a secret, and shows no text', async () => {
  const dir = await tempDir();
  const options = { section: 'client', values: { password: secret('ini-Password') } };
  await expect(converge('dash', ini(`${dir}/my.cnf`, options))).rejects.toMatchObject({ code: 'Refused' });
  expect(await converge('dash', ini(`${dir}/my.cnf`, { ...options, create: true }))).toEqual([
    { path: 'write keys (secret)' },
  ]);
  expect([readTree(dir), modeAndOwner(dir, 'my.cnf')]).toEqual([
    { 'my.cnf': '[client]\npassword = ini-Password\n' },
    '600 0:0',
  ]);
});

it.each<IniOptions>([
  { values: {} },
  { values: { k: 1 }, bareKeys: ['k'] },
  { section: 'a]b', values: { k: 1 } },
  { section: '', values: { k: 1 } },
  { values: { 'a=b': 1 } },
  { values: { '#k': 1 } },
  { values: { k: 'a\n[other]' } },
  { values: { k: ' a' } },
  { values: { k: Number.NaN } },
])('ini rejects %j', (options) => {
  expect(() => ini('/x', options)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});

it.each([
  ['Port 22\nMatch User a\nX11 yes\n', 'Port 22\nX11 no\nMatch User a\nX11 yes\n'],
  ['X11 yes\nX11 maybe\nMatch User a\nX11 yes\n', 'X11 no\nMatch User a\nX11 yes\n'],
  ['Match User a\r\nX11 no\r\n', 'X11 no\r\nMatch User a\r\nX11 no\r\n'],
  ['#X11\nPort 22\nMatch all\n#X11\n', '#X11\nX11 no\nPort 22\nMatch all\n#X11\n'],
  ['Port 22', 'Port 22\nX11 no\n'],
])('line with `before` turns %j into %j', (before, after) => {
  const resource = line('/x', { line: 'X11 no', match: /^X11 /, before: /^Match /, after: /^#X11/ });
  expect([edited(resource, before), edited(resource, after)]).toEqual([after, after]);
});

it('line rejects a `before` that matches the line itself', () => {
  expect(() => line('/x', { line: 'Match all', before: /^Match/ })).toThrow(
    expect.objectContaining({ code: 'BadInput' }),
  );
});

const original = '[s]\n# BEGIN old (konverge)\n# END old (konverge)\n';

it.each<[string, (path: string, options: Required<Pick<IniOptions, 'validate'>>) => Resource<TextState>]>([
  ['line', (path, options) => line(path, { line: 'x', ...options })],
  ['block', (path, options) => block(path, { name: 'n', content: 'x', ...options })],
  ['blockAbsent', (path, options) => blockAbsent(path, 'old', options)],
  ['edit', (path, options) => edit(path, { name: 'n', each: () => 'x', ...options })],
  ['ini', (path, options) => ini(path, { values: { k: 1 }, ...options })],
  ['iniSectionAbsent', (path, options) => iniSectionAbsent(path, 's', options)],
])('%s validates the edited file before it replaces the old one', async (_, make) => {
  const dir = makeTree(await tempDir(), { f: original });
  const isSame = (candidate: string) => sh`cmp ${candidate} ${dir}/f`;
  await expect(converge('dash', make(`${dir}/f`, { validate: isSame }))).rejects.toThrow('validation failed');
  expect(readTree(dir)).toEqual({ f: original });
  const resource = make(`${dir}/f`, { validate: (candidate) => sh`test -f ${candidate}` });
  expect(await converge('dash', resource)).toHaveLength(1);
  expect(resource.evidence?.paths).toEqual([`${dir}/f`]);
});

it.each<[string, string, string, Partial<IniOptions>?]>([
  ['/etc/default/shop', 'A=1\n', 'C=4'],
  ['/etc/sysconfig/shop', 'lower=1\n', 'C=4'],
  ['/srv/shop/.env', '', 'C=4'],
  ['/etc/shop.conf', 'export A=1\nif [ "$A" = 1 ]; then :; fi\n', 'C=4'],
  ['/etc/shop.conf', '', 'C = 4'],
  ['/etc/default/shop', 'A=1\nb = 2\n', 'C = 4'],
  ['/etc/default/shop', 'A=1\n', 'C = 4', { separator: ' = ' }],
])('a new key in %s with %j is %s', (path, before, added, options) => {
  expect(edited(ini(path, { values: { C: 4 }, ...options }), before)).toBe(`${before}${added}\n`);
});
