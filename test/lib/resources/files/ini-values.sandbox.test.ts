// The real programs read the values that ini has written.

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { secret } from '../../../../lib/core/secret.ts';
import { claimsOf } from '../../../../lib/resources/files/claims.ts';
import { type IniOptions, ini } from '../../../../lib/resources/files/index.ts';
import { seed } from '../../../fuzz/property.ts';
import { editText, stateOfText } from '../../../support/edited-text.ts';
import { noPriorChanges, tempDir } from '../../../support/resource-harness.ts';

interface Reader {
  readonly path: string;
  readonly section?: string;
  readonly read: (file: string, keys: string[]) => string[];
}

const rowsOf = (program: string, args: string[]) => execFileSync(program, args).toString().split('\n').slice(0, -1);
const afterEquals = (row: string) => row.slice(row.indexOf('=') + 1);

const readers: Record<string, Reader> = {
  sh: {
    path: '/etc/default/shop',
    read: (file, keys) =>
      rowsOf('sh', ['-ec', `. ${file}; printf '%s\\n' ${keys.map((key) => `"$${key}"`).join(' ')}`]),
  },
  my_print_defaults: {
    path: '/root/backup.cnf',
    section: 'client',
    read: (file) => rowsOf('my_print_defaults', [`--defaults-file=${file}`, 'client']).map(afterEquals),
  },
  git: {
    path: '/etc/gitconfig',
    section: 's',
    read: (file) => rowsOf('git', ['config', '--file', file, '--list']).map(afterEquals),
  },
  php: {
    path: '/etc/php/8.2/cli/php.ini',
    section: 'PHP',
    read: (file) => rowsOf('php', ['-n', '-r', 'foreach (parse_ini_file($argv[1]) as $v) echo $v, "\\n";', file]),
  },
};

const parts = [...'ab1 #;=$\\"\'`&|~!^(){}%?é'.split(''), '\\n', '\\s', '${a}', ' on', 'none', ' # '];
const text = fc.array(fc.constantFrom(...parts), { minLength: 1, maxLength: 6 }).map((list) => list.join(''));
// A value in quotes is the author's own spelling.
const data = text.filter((value) => value.trim() === value && !/^(["']).*\1/.test(value));

it.each(Object.entries(readers))('%s reads every secret unchanged', async (_, { path, section, read }) => {
  const texts = await fc.sample(data, { numRuns: 600, seed });
  const values = Object.fromEntries(texts.map((value, i) => [`k${i}`, secret(`x${value}`)]));
  const resource = ini(path, { values, mode: 0o600, ...(section && { section }) });
  const edit = claimsOf(resource).get(path)?.edit ?? String;
  expect(resource.refuse?.(stateOfText(''))).toBeUndefined();

  const file = join(await tempDir(), 'file');
  writeFileSync(file, edit(''), 'latin1');
  expect(read(file, Object.keys(values))).toEqual(texts.map((value) => `x${value}`));
  expect(edit(edit(''))).toBe(edit(''));
});

it.each(Object.entries(readers))(
  '%s reads other text unchanged, unless it is refused',
  async (_, { path, section, read }) => {
    // PHP is meant to expand variables, booleans and expressions.
    const texts = (await fc.sample(data, { numRuns: 600, seed })).filter(
      (value) => !/\$\{|^none$|^[ 1&|~!^()]+$/.test(value),
    );
    const options = (values: IniOptions['values']) => ({ values, ...(section && { section }) });
    const accepted = texts.filter(
      (k) => !k.includes('~') && editText(ini(path, options({ k })), '').refusal === undefined,
    );
    expect(accepted.length).toBeGreaterThan(texts.length / 2);

    const values = Object.fromEntries(accepted.map((value, i) => [`k${i}`, value]));
    const file = join(await tempDir(), 'file');
    writeFileSync(file, editText(ini(path, options(values)), '').after);
    expect(read(file, Object.keys(values))).toEqual(accepted);
  },
);

it.each(['a b', 'a#b', 'pa$word', '{"a":1}', "it's", String.raw`a\nb`])(
  'Node reads %s of a .env file unchanged',
  (value) => {
    expect(parseEnv(editText(ini('/srv/.env', { values: { A: value } }), 'B="1"\n').after)).toEqual({
      A: value,
      B: '1',
    });
  },
);

it('adds no quotes to a .env file whose reader may know none', () => {
  const options = ini('/srv/.env', { values: { JAVA_OPTS: '-Xms1g -Xmx1g' } });
  const working = 'JAVA_OPTS=-Xms1g -Xmx1g\n';
  expect(editText(options, working)).toEqual({ after: working, notes: [] });
  expect(
    editText(ini('/srv/.env', { values: { A: secret('a$b#c') }, mode: 0o600 }), 'A=a$b#c\n').refusal,
  ).toBeUndefined();
  expect(editText(options, 'A=1\n').refusal).toContain('ini-unquoted-value');
});

const php = '/etc/php/8.2/fpm/php.ini';

it.each<[string, string | undefined, string, string?]>([
  ['/etc/mysql/a.cnf', 'client', 'ab#cd', '"ab#cd"'],
  ['/etc/mysql/a.cnf', 'client', '"ab#cd"'],
  ['/etc/mysql/a.cnf', 'mysqld', 'SET NAMES utf8; SET a="b"'],
  ['/srv/app.ini', 'mysql', 'ab#cd'],
  [php, 'Session', 'tcp://127.0.0.1:6379?database=2', '"tcp://127.0.0.1:6379?database=2"'],
  [php, 'PHP', 'E_ALL & ~(E_DEPRECATED | E_STRICT)'],
  [php, 'PHP', 'Off'],
  [php, 'PHP', '${HOME}/lib'],
  [php, 'PHP', '/usr/sbin/sendmail -t -i'],
  [php, 'PHP', "'a=b'"],
  ['/etc/gitconfig', 'alias', '!f() { a; }; f', '"!f() { a; }; f"'],
  ['/etc/default/a', undefined, '"-a $B"'],
  ['/etc/default/a', undefined, '$K:/opt'],
  ['/etc/default/a', undefined, '$K -a', '"$K -a"'],
  ['/etc/default/a', undefined, '~/a'],
  ['/srv/app.ini', 's', 'a # b; "c"'],
  ['/etc/systemd/system/a.service', 'Service', '/bin/a "%i"'],
])('in %s [%s], %s is written as %s', (path, section, value, written = value) => {
  const { after } = editText(ini(path, { values: { K: value }, separator: '=', ...(section && { section }) }), '');
  expect(after.split('\n').at(-2)).toBe(`K=${written}`);
});

it.each<[string, string | undefined, string, string]>([
  ['/etc/default/a', undefined, '$(hostname)', ''],
  ['/etc/default/a', undefined, 'a$HOME', ''],
  ['/etc/a.conf', undefined, 'a b', 'A=1\n'],
  ['/etc/my.cnf', 'mysqld', '500 # why', '[mysqld]\n'],
])('in %s [%s], %s is refused unless the file already has it', (path, section, value, before) => {
  const resource = ini(path, { values: { K: value }, ...(section && { section }) });
  expect(editText(resource, before).refusal).toContain('[ini-unquoted-value]');
  expect(editText(resource, `${before}K=${value}\n`)).toEqual({ after: `${before}K=${value}\n`, notes: [] });
});

it.each([
  ['/etc/systemd/system/a.service', 'Service'],
  ['/etc/supervisor/conf.d/a.conf', 'program:a'],
])('a secret with %% is refused in %s, and not shown', (path, section) => {
  const { refusal } = editText(ini(path, { section, values: { k: secret('ab%cd-long') }, mode: 0o600 }), '');
  expect(refusal).toMatch(/^the value of k has [^-]*\[ini-unquoted-value\]$/);
});

it.each<[string, IniOptions['values'], string, boolean]>([
  ['A = 1\n', { A: 1 }, 'A=1\n', false],
  ['A=a b\n', { A: 'a b' }, 'A="a b"\n', false],
  ['export A=old\nA=new\n', { A: 'new' }, 'export A=new\n', false],
  ['A = 1\nB=0\n', { A: 1, B: 1 }, 'A=1\nB=1\n', true],
  ['A=1\nexport A=2\n', { A: 1 }, 'export A=1\n', true],
  ['export A=1\n', { A: null }, '', true],
])('%j with %j becomes %j, and notifies handlers: %s', (before, values, after, notifies) => {
  const resource = ini('/etc/default/a', { values });
  expect(editText(resource, before).after).toBe(after);
  expect(resource.probe.notifies?.(stateOfText(before), noPriorChanges)).toBe(notifies);
});
