import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type IniOptions, ini } from '../../../../lib/resources/files/index.ts';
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
  ['/etc/dnf/dnf.conf', 'k = old\n  other = 1\n'],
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
