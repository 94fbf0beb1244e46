import { spawnSync } from 'node:child_process';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { type Secret, secret } from '../../../lib/core/secret.ts';
import { lines, quote, type Script, sh } from '../../../lib/script/sh.ts';
import { shells } from '../../support/resource-harness.ts';
import { shellCommand } from '../../support/shells.ts';

const awkward = [
  '',
  ' ',
  'a b',
  "it's",
  '"q"',
  '$HOME',
  '`id`',
  '$(id)',
  '\\',
  '\\n',
  'a\nb',
  '*',
  '~',
  '-n',
  '!x',
  '#',
  '€ 漢字',
  ';&|<>',
  "'''",
  '\t',
];

describe.each(shells)('%s', (shell) => {
  const [program, ...args] = [...shellCommand(shell), '-c'];
  it.each(awkward.map((word) => [word]))('reads back %j', (word) => {
    const result = spawnSync(program ?? '', [...args, sh`printf %s ${word}`.text], { encoding: 'utf8' });
    expect(result).toMatchObject({ stdout: word, stderr: '', status: 0 });
  });

  it('passes each array element as one word', () => {
    const result = spawnSync(program ?? '', [...args, sh`for w in ${awkward}; do printf '[%s]' "$w"; done`.text], {
      encoding: 'utf8',
    });
    expect(result.stdout).toBe(awkward.map((word) => `[${word}]`).join(''));
  });
});

describe('sh', () => {
  it('does not quote safe words', () => expect(quote('/etc/a-b_c.conf')).toBe('/etc/a-b_c.conf'));
  it('refuses a NUL', () => expect(() => quote('a\0b')).toThrow(TypeError));
  it('renders numbers', () => expect(sh`exit ${3}`.text).toBe('exit 3'));
  it('inserts scripts verbatim', () =>
    expect(sh`if ${sh`test -e ${'a b'}`}; then :; fi`.text).toBe("if test -e 'a b'; then :; fi"));
  it('keeps backslashes as typed', () =>
    expect(sh`printf 'a\n' | sed 's/\(.\)/\1/'`.text).toBe(String.raw`printf 'a\n' | sed 's/\(.\)/\1/'`));
  it('unescapes the escapes that a template literal requires', () =>
    expect(sh`echo \${x#y} \`id\``.text).toBe('echo ${x#y} `id`'));
  it('joins scripts with newlines', () => expect(lines(sh`a`, sh`b`).text).toBe('a\nb'));
  it('rejects undefined, null and NaN values that escape the type check', () => {
    const folders: string[] = [];
    const folder = folders[0] as string;
    expect(() => sh`rm -rf ${folder}/*`).toThrow("sh: the value after 'rm -rf' is undefined");
    expect(() => sh`ls ${JSON.parse('null')}`).toThrow("sh: the value after 'ls' is null");
    expect(() => sh`ls ${['a', folder]}`).toThrow("sh: the list after 'ls' contains undefined");
    expect(() => sh`sleep ${Number('soon')}`).toThrow("sh: the number after 'sleep' is NaN");
  });
  it('rejects a secret', () => {
    // @ts-expect-error a secret is passed on stdin, never in a command
    expect(() => sh`login ${secret('hunter22')}`).toThrow(/secrets on stdin/);
    expectTypeOf<Secret<string>>().not.toExtend<Script>();
  });
});
