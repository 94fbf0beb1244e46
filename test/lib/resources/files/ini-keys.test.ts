import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type IniOptions, ini } from '../../../../lib/resources/files/index.ts';
import { assertProperty } from '../../../fuzz/property.ts';
import { editText, stateOfText } from '../../../support/edited-text.ts';
import { noPriorChanges } from '../../../support/resource-harness.ts';

const env = '/srv/shop/.env';
const php = '/etc/php/8.2/cli/php.ini';

it.each<[string, string, IniOptions, string]>([
  [env, 'KEY="-----BEGIN\nMIIB=\n[a]\n# b\n-----END"\nB=1\n', { values: { KEY: '"new"' } }, 'KEY="new"\nB=1\n'],
  [env, "A='x\nB=1\n'\n", { values: { B: 2 } }, "A='x\nB=1\n'\nB=2\n"],
  [env, 'export P=old\n', { values: { P: null } }, ''],
  [env, 'export P=old\n', { values: { P: 'new' } }, 'export P=new\n'],
  [env, 'P=1\nexport P=8080\n', { values: { P: 9090 } }, 'export P=9090\n'],
  [env, 'P=1\n', { values: { 'export P': 2 } }, 'export P=2\n'],
  [env, 'b = 1\nexport P=1\n', { values: { P: 2 } }, 'b = 1\nexport P=2\n'],
  [env, "A=it's\nB=1\nC=it's\n", { values: { B: 2 } }, "A=it's\nB=2\nC=it's\n"],
  [env, 'A=C:\\\nB=1\n', { values: { A: 1 } }, 'A=1\nB=1\n'],
  [env, 'A=(a\n  b)\nexport A\n', { values: { A: 1 } }, 'A=1\nexport A\n'],
  [env, 'A="a\nB=1\n', { values: { A: 'a b' }, continuation: 'none' }, 'A=a b\nB=1\n'],
  ['/etc/shop.conf', 'export A=1\nB=2\n', { values: { A: 'a b', B: 3 } }, 'export A="a b"\nB=3\n'],
  ['/etc/default/a', 'A = 1\nB=2\n', { values: { A: 1 }, separator: ' = ' }, 'A = 1\nB=2\n'],
  [php, '[PHP]\nk = "a\nb=1\n[c]" ; why\nz=1\n', { section: 'PHP', values: { k: 1 } }, '[PHP]\nk = 1\nz=1\n'],
  ['/x', '[s]\nk = "a\nb"\nz=1\n', { section: 's', values: { k: null } }, '[s]\nz=1\n'],
  ['/x', '[s]\nk = "a\nz = "b"\n', { section: 's', values: { k: 1 } }, '[s]\nk = 1\nz = "b"\n'],
  [php, '[PHP]\nextension=a\nextension=b\n', { section: 'PHP', values: { extension: ['b'] } }, '[PHP]\nextension=b\n'],
  [php, '[PHP]\nextension=/old/a.so\n', { section: 'PHP', values: { extension: 'a' } }, '[PHP]\nextension=a\n'],
  [php, '[PHP]\nk=1\nk=2\n', { section: 'PHP', values: { k: 3 } }, '[PHP]\nk=3\n'],
  ['/x', '[s]\nk=1\nk=1\n', { section: 's', values: { k: 3 } }, '[s]\nk=3\n'],
  [php, '[PHP]\nk=On\n[b]\nk="1" ; why\n', { section: 'PHP', values: { k: 'On' } }, '[PHP]\nk=On\n[b]\nk="1" ; why\n'],
  [
    '/my.cnf',
    '[mysqld]\n[mariadb-10.5]\nk=0\n',
    { section: 'mysqld', values: { k: 1 } },
    '[mysqld]\nk = 1\n[mariadb-10.5]\nk=0\n',
  ],
])('ini turns %s with %j and %j into %j', (path, before, options, after) => {
  expect(editText(ini(path, options), before)).toEqual({ after, notes: [] });
  expect(editText(ini(path, options), after)).toEqual({ after, notes: [] });
});

it.each<[string, string, IniOptions, string]>([
  [env, 'A="a\nB=1\n', { values: { B: 2 } }, 'line 1 of /srv/shop/.env has a quote that is never closed'],
  [env, 'A="new"\nMIIB\n-----END"\n', { values: { A: '"new"' } }, 'line 3 of /srv/shop/.env has a quote'],
  [env, 'export A=1 B=2\n', { values: { A: 2 } }, 'more than one assignment'],
  [env, 'if a; then\n  A=1\nelse\n  A=2\nfi\n', { values: { A: 2 } }, 'the lines 2, 4'],
  [
    php,
    '[PHP]\nextension=curl\nextension=mysqli\n',
    { section: 'PHP', values: { extension: 'exif' } },
    'the lines 2, 3',
  ],
  [php, '[PHP]\nextension=curl\n', { section: 'PHP', values: { extension: 'exif' } }, '[ini-repeated-key]'],
  [
    '/a.service',
    '[s]\nEnvironment=A=1\nEnvironment=B=1\n',
    { section: 's', values: { Environment: 'A=2' } },
    '[ini-repeated-key]',
  ],
  [
    '/my.cnf',
    '[mysqld]\nbinlog-do-db=a\nbinlog_do_db=b\n',
    { section: 'mysqld', values: { 'binlog-do-db': 'c' } },
    '[ini-repeated-key]',
  ],
  ['/x', '[s]\nk=1\nk=2\n', { section: 's', values: { k: 1 } }, '[ini-repeated-key]'],
])('ini refuses %s with %j and %j', (path, before, options, message) => {
  expect(editText(ini(path, options), before).refusal).toContain(message);
});

it('ini lists the lines of a repeated key that it removes', () => {
  const changes = ini('/x', { values: { k: [1] } }).diff(stateOfText('k=1\nk=2\nk=3\n'), noPriorChanges);
  expect(changes.map(({ path }) => path)).toEqual(['write keys', 'remove k in the lines 2, 3']);
});

it.each<[string, string | undefined, string, number]>([
  [php, undefined, '[PHP]\nk = old\n', 3],
  [php, 'PHP', '[PHP]\nk = new\n[ffi]\nk = old\n[PATH=/a]\nk = 1\n', 4],
  ['/my.cnf', 'mysqld', '[server]\nk=0\n[mysqld]\nk = new\n[mariadb]\nk = old\n[client]\nk=1\n', 6],
  ['/.gitconfig', 's', '[s]\nk = new\n[s] k = old\n', 3],
])('ini fails if a later line of %s wins over [%s] in %j', (path, section, text, number) => {
  const { faults } = editText(ini(path, { values: { k: 'new' }, ...(section && { section }) }), text);
  expect(faults).toEqual([expect.stringContaining(`line ${number} of ${path} gives k another value`)]);
});

const assignment = fc
  .tuple(
    fc.constantFrom('', 'export '),
    fc.constantFrom('A=', 'B=', 'C='),
    fc.constantFrom(
      '',
      '1',
      '"a b" # it\'s',
      '"a\nB=1\n"',
      "'a\n# \"\n\nb'",
      '"a\\"\nb"',
      'a\\\nb',
      '$(echo a\necho b)',
      'a#b',
    ),
  )
  .map((parts) => `${parts.join('')}\n`);

const readWithShell = (text: string) =>
  execFileSync('sh', ['-ec', `${text}\nprintf '%s\\0' "\${A-unset}" "\${B-unset}" "\${C-unset}"`])
    .toString()
    .split('\0');

it('sh sees exactly the change that ini makes', () =>
  assertProperty([fc.array(assignment, { maxLength: 6 }), fc.constantFrom(null, 'new', "it's")], (rows, value) => {
    const before = rows.join('');
    const resource = ini('/etc/default/shop', { values: { B: value } });
    const { after } = editText(resource, before);
    expect(readWithShell(after)).toEqual(readWithShell(before).with(1, value ?? 'unset'));
    expect(editText(resource, after)).toEqual({ after, notes: [] });
  }));
