import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type IniOptions, ini, iniSectionAbsent } from '../../../../lib/resources/files/index.ts';
import { assertProperty } from '../../../fuzz/property.ts';

function apply(path: string, options: IniOptions, text: string) {
  const resource = ini(path, options);
  const state = resource.probe.parse(Buffer.from(`81a4 0 0 root:root\n${text}`));
  const after = resource.diff(state, { changed: () => false })[0]?.text?.after ?? text;
  return { after, notes: resource.probe.notes?.(state) ?? [] };
}

const setK = { section: 's', values: { k: 'new' } };

it.each([
  'php_admin_value[memory_limit] = 32M',
  'env[TMP] = /tmp',
  'extension[]=gd',
  'Name[de]=Büro',
  'read only = no',
  'idmap config * : backend = tdb',
  'fruit:metadata = stream',
  '"quoted key" = 1',
  '@admins = rw',
  '* = r',
  '/srv/share = rw',
  'größe = 1',
  'https://example.com/ = mirror',
  'url = https://example.com/?a=b',
])('ini keeps the indented key %s, without a note', (other) => {
  expect(apply('/x', setK, `[s]\nk = old\n  ${other}\n`)).toEqual({ after: `[s]\nk = new\n  ${other}\n`, notes: [] });
});

it.each([
  ['/etc/mysql/conf.d/a.cnf', 'k =\n  skip-name-resolve\n'],
  ['/srv/my.cnf', 'k = C:\\\n  skip-networking\n  !includedir /etc/mysql/conf.d\n'],
  ['/etc/php/8.2/fpm/pool.d/www.conf', 'k = a \\\n  env[TMP] = /tmp\n'],
  ['/srv/app/.git/config', 'k = a\n\t\tbare\n'],
  ['/etc/gitconfig', 'k = C:\\\\\n\t\tbare\n'],
  ['/etc/systemd/system/a.service.d/b.conf', 'k =\n  Environment=A=1\n'],
  ['/x', 'k = C:\\\nflag\n'],
  ['/x', 'k\n  flag\n'],
])('ini keeps the keys of %s in %j, without a note', (path, text) => {
  const after = `[s]\n${text.replace(/^.*/, 'k = new')}`;
  expect(apply(path, setK, `[s]\n${text}`)).toEqual({ after, notes: [] });
});

it.each([
  ['/x', 'k = http://a/\n  http://b/\n  https://c/list?arch=x86_64&repo=os\n'],
  ['/x', 'k = 10.0.0.1\n  10.0.0.0/8\n  2001:db8::1\n  host.example\n'],
  ['/x', 'k =\n    requests>=2.0\n    flask\n    six==1.16\n'],
  ['/x', 'k =\n    one\n    two\n'],
  ['/x', 'k = one,\n    two\n'],
  ['/x', 'k = ^a$\n    ^user=<HOST>$\n    %(known/failregex)s\n'],
  ['/x', 'k = /bin/app \\\n  --port=1 \\\n  B=2\n'],
  ['/x', 'k = /bin/app \\\n--port=1\n'],
  ['/etc/systemd/system/a.service', 'k = A=1 \\\nB=2\n'],
  ['/etc/samba/smb.conf', 'k = a\\\n  b\n'],
  ['/etc/yum.repos.d/a.repo', 'k = kernel\n  httpd\n'],
  ['/etc/dnf/dnf.conf', 'k = old\n  other = 1\n'],
  ['/srv/tox.ini', 'k =\n  A = 1\n  [b]\n'],
  ['/x', 'k = /bin/app\n  --port 80\n  --host=a\n  -v\n'],
])('ini replaces the whole value in %s: %j', (path, text) => {
  expect(apply(path, setK, `[s]\n${text}z = 1\n`)).toEqual({ after: '[s]\nk = new\nz = 1\n', notes: [] });
});

it.each([
  ['/x', 'k = old\n  flag\n'],
  ['/x', 'k = old\n  two words\n'],
  ['/x', 'k = old\n  other: 1\n'],
  ['/x', 'k =\n  other: 1\n'],
  ['/x', 'k =\n  flag\n  other = 1\n'],
  ['/x', 'k = A=1,\n  B=2\n'],
  ['/x', 'k = C:\\\n  other = 1\n'],
  ['/x', 'k = a \\\nother = 1\n'],
  ['/x', 'k = old\n  b=2\n'],
  ['/x', 'k = A=1\n  B=2\n'],
])('ini keeps an unclear line of %s in %j, with a note', (path, text) => {
  expect(apply(path, setK, `[s]\n${text}`)).toEqual({
    after: `[s]\n${text.replace(/^.*/, 'k = new')}`,
    notes: [expect.stringContaining('setting k keeps line 3,')],
  });
});

it.each<[string, IniOptions['values'], string]>([
  ['s', { flag: null }, ''],
  ['mysqld', { flag: 'ON' }, '  flag = ON\n'],
])('ini finds an indented key without a value in [%s] for %j', (section, values, rest) => {
  const head = `[${section}]\nk = 1\n`;
  expect(apply('/x', { section, values }, `${head}  flag\n`)).toEqual({ after: head + rest, notes: [] });
});

it('ini notes an unclear line below a blank one', () => {
  expect(apply('/x', setK, '[s]\nk = old\n\n  more\n').notes).toEqual([expect.stringContaining('k keeps line 4,')]);
});

const removeK = { section: 's', values: { k: null } };
const refusalOf = (resource: ReturnType<typeof ini>, text: string) =>
  resource.refuse?.(resource.probe.parse(Buffer.from(`81a4 0 0 root:root\n${text}`)));

it.each([
  ['a = ada\nk = eve\n    mallory\n', 4],
  ['k = eve\n    mallory\n', 3],
  ['k = eve\n# why\n\n    mallory\n', 5],
  ['k = a\n    b=2\n', 3],
  ['k =\n    [1, 2]\n', 3],
  ['k = a \\\nother = 1\n', 3],
])('ini refuses to remove a key from %j without its further lines', (text, number) => {
  expect(refusalOf(ini('/x', removeK), `[s]\n${text}`)).toMatchObject({
    code: 'Refused',
    message: `line ${number} of /x may be a key, or part of the value of k that is to be removed`,
    details: { fix: expect.stringContaining('continuation') },
  });
});

it.each<[string, Partial<IniOptions>, string, string]>([
  ['/x', { continuation: 'indent' }, 'a = ada\nk = eve\n    mallory\n', 'a = ada\n'],
  ['/x', { continuation: 'none' }, 'a = ada\nk = eve\n    flag\n', 'a = ada\n    flag\n'],
  ['/x', { continuation: 'backslash' }, 'k = a \\\nb = 1\n  flag\n', '  flag\n'],
  ['/srv/tox.ini', { continuation: 'none' }, 'k = a\n  flag\n', '  flag\n'],
  ['/x', {}, '\ta = 1\nk = 1\n\tb = 2\n', '\ta = 1\n\tb = 2\n'],
  ['/x', {}, 'a = 1\nk = 2\n  b = 3\n', 'a = 1\n  b = 3\n'],
  ['/x', {}, 'k: 1\nk # why\nk:metadata = 1\n', 'k:metadata = 1\n'],
  ['/a.service', {}, 'k=a \\\n# why\n  b\nz=1\n', '# why\nz=1\n'],
])('ini removes a key of %s with %j from %j', (path, options, before, after) => {
  expect(apply(path, { ...removeK, ...options }, `[s]\n${before}`)).toEqual({ after: `[s]\n${after}`, notes: [] });
});

it('ini and iniSectionAbsent refuse to make a line part of another value', () => {
  const backslash = ini('/a.service', { section: 's', values: { k: 'a \\' } });
  expect(refusalOf(backslash, '[s]\nk=1\nz=1\n')?.message).toContain('whether line 3 of /a.service is part of');
  expect(refusalOf(ini('/a.service', setK), '[s]\nz=1 \\\n')?.message).toContain('whether a new line of');
  const section = iniSectionAbsent('/x', 's', { continuation: 'indent' });
  expect(refusalOf(section, '[a]\nk=1\n[s]\n  [b]\n')?.message).toContain('whether line 4 of /x');
  // @ts-expect-error JavaScript callers can pass any value.
  expect(() => ini('/x', { ...setK, continuation: true })).toThrow('true is not a kind of continuation');
});

it.each<[string, string, IniOptions['values'], string, string]>([
  ['/x', 'program:a', { command: 'b' }, '[program:a]\nCommand: a\n  serve\n', '[program:a]\nCommand: b\n'],
  ['/my.cnf', 'mysqld', { a_b: 2 }, '[mysqld]\na_b = 2\n[MYSQLD]\na-b = 1\n', '[mysqld]\na_b = 2\n[MYSQLD]\n'],
  ['/my.cnf', 'mysqld', { a_b: 2 }, '[mysqld]\na-b = 1\na_b = 2\n', '[mysqld]\na-b = 1\na_b = 2\n'],
  ['/my.cnf', 'mysqld', { a_b: 2, 'a-b': null }, '[mysqld]\na-b = 1\n', '[mysqld]\na_b = 2\n'],
  ['/my.cnf', 'mysqld', { skip_a: null }, '[mysqld]\nskip-a # a=1\n', '[mysqld]\n'],
  ['/smb.conf', 'global', { 'log level': 2 }, '[Global]\n  LogLevel = 1\n', '[Global]\n  LogLevel = 2\n'],
  ['/a.service', 's', { k: 2 }, '[s]\nK=1\n', '[s]\nK=1\nk = 2\n'],
  ['/tox.ini', 's', { 'a:b': 2 }, '[s]\na:b = 1\n', '[s]\na:b = 2\n'],
  ['/php.ini', 'PHP', { extension: 'a' }, '[PHP]\n[b]\nextension=b\n', '[PHP]\nextension = a\n[b]\nextension=b\n'],
])('ini follows the spellings of %s for [%s] %j in %j', (path, section, values, before, after) => {
  expect(apply(path, { section, values }, before)).toEqual({ after, notes: [] });
  expect(apply(path, { section, values }, after)).toEqual({ after, notes: [] });
});

it.each<[string, string, string, string]>([
  ['/x', 's', '[s]\nk = new\nK = old\n', 'line 3 has k or its section in another spelling'],
  ['/x', 's', '[s]\nk = new\n[S]\nk = old\nK = old\n', 'each of the lines 4, 5 has k or its section'],
])('ini notes a line of %s that may win over [%s] in %j', (path, section, text, note) => {
  expect(apply(path, { ...setK, section }, text)).toEqual({ after: text, notes: [expect.stringContaining(note)] });
});

it('ini and iniSectionAbsent show no old value of a private file', () => {
  for (const resource of [ini('/x', removeK), ini('/x', setK), iniSectionAbsent('/x', 's')]) {
    const state = resource.probe.parse(Buffer.from('8180 0 0 root:root\n[s]\nk = hunter2\n'));
    expect(resource.diff(state, { changed: () => false })).toEqual([{ path: expect.any(String) }]);
  }
});

const indent = fc.constantFrom('', ' ', '\t', '    ');
const row = (...bodies: string[]) => fc.tuple(indent, fc.constantFrom(...bodies)).map((parts) => parts.join(''));
const list = fc.array(fc.constantFrom('', 'a', 'a,', 'a \\'), { maxLength: 2 });

it('ini never deletes another key', () =>
  assertProperty(
    [
      fc.array(row('k = 0', 'k=a b', 'a[b] = 1', 'a b = 1', 'a:b=1', 'flag', 'a: 1', '# c', ''), { maxLength: 10 }),
      list,
    ],
    (rows, k) => {
      const others = (text: string) => text.split('\n').filter((line) => !/^\s*(k\b|$)/.test(line));
      const text = `[s]\n${rows.join('\n')}\n`;
      const { after } = apply('/x', { section: 's', values: { k } }, text);
      expect(others(apply('/x', { section: 's', values: { k } }, after).after)).toEqual(others(text));
    },
  ));

it('ini is idempotent on any mix of keys and continued values', () =>
  assertProperty(
    [
      fc.array(row('k = 0', 'k =', 'k = b \\', 'o = 1', 'o =', 'flag', 'http://a/', '# c', ''), { maxLength: 10 }),
      fc.array(fc.constantFrom('', 'a', 'a,'), { maxLength: 2 }),
      fc.constantFrom('/x', '/a.repo', '/a.service', '/my.cnf'),
    ],
    (rows, k, path) => {
      const { after } = apply(path, { section: 's', values: { k } }, `[s]\n${rows.join('\n')}\n`);
      expect(apply(path, { section: 's', values: { k } }, after).after).toBe(after);
    },
  ));
