// Random files are edited, and the real programs read them before and after.

import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type IniOptions, ini } from '../../../../lib/resources/files/index.ts';
import { assertProperty, seed } from '../../../fuzz/property.ts';
import { editText } from '../../../support/edited-text.ts';

const one = fc.constantFrom;
const joined = (...parts: fc.Arbitrary<string>[]) => fc.tuple(...parts).map((texts) => texts.join(''));
const several = (part: fc.Arbitrary<string>, maxLength: number) =>
  fc.array(part, { maxLength }).map((texts) => texts.join(''));
const changes = fc.dictionary(one('k', 'blocked', 'added'), one('new', null), { minKeys: 1, noNullPrototype: true });

type Settings = Record<string, string>;

function withChanges(settings: Settings, prefix: string, values: Record<string, string | null>): Settings {
  const changed = Object.entries(values).map(([key, value]) => [prefix + key, value] as const);
  const merged = Object.entries({ ...settings, ...Object.fromEntries(changed) });
  return Object.fromEntries(merged.filter((entry): entry is [string, string] => entry[1] !== null));
}

const readWithConfigparser = `
import configparser, json, sys
def read(text):
    parser = configparser.ConfigParser(interpolation=None)
    try: parser.read_string(text)
    except configparser.Error: return None
    return {f'{name}.{key}': value for name in parser.sections() for key, value in parser[name].items()}
json.dump([read(text) for text in json.load(sys.stdin)], sys.stdout)`;

const configparser = (texts: string[]): (Settings | null)[] =>
  JSON.parse(
    execFileSync('/usr/bin/python3', ['-c', readWithConfigparser], { input: JSON.stringify(texts) }).toString(),
  );

function pythonFile(keys: string[], further: string[]) {
  const rest = joined(one(' = ', '=', ': '), one('eve', '', 'a,', 'A=1'), one('\n'), several(one(...further), 3));
  const section = (name: string) =>
    fc
      .shuffledSubarray(keys)
      .chain((names) => joined(one(`[${name}]\n`), ...names.map((key) => joined(one(key), rest))));
  return joined(section('s'), section('o'));
}

const furtherLines = ['    mallory\n', '  --port 80\n', '\tb>=1\n', '  two words\n', '\n', '# why\n', '  http://a/\n'];
const linesLikeKeys = ['  k = 1\n', '  B=2\n', '  c: 3\n', '  [1]\n'];

it.each<[string, string, Partial<IniOptions>, string[]]>([
  ['a file that it recognizes', '/srv/tox.ini', {}, ['K', 'Blocked', 'admins']],
  ['another file with continuation', '/srv/app.ini', { continuation: 'indent' }, ['k', 'blocked', 'admins']],
])('configparser sees exactly the change that ini makes to %s', async (_, path, options, keys) => {
  const file = pythonFile(keys, [...furtherLines, ...linesLikeKeys]);
  const cases = (await fc.sample(fc.tuple(file, changes), { numRuns: 500, seed })).map(([before, values]) => {
    const resource = ini(path, { section: 's', values, ...options });
    const edited = editText(resource, before);
    expect(editText(resource, edited.after)).toEqual({ after: edited.after, notes: [] });
    return { before, values, ...edited };
  });
  const read = configparser(cases.flatMap(({ before, after }) => [before, after]));
  for (const [i, { before, values }] of cases.entries())
    expect([before, values, read[2 * i + 1]]).toEqual([before, values, withChanges(read[2 * i] ?? {}, 's.', values)]);
});

it('in an unknown file, configparser sees exactly the change unless ini refuses it or gives a note', async () => {
  const inputs = fc.tuple(pythonFile(['k', 'blocked', 'admins'], furtherLines), changes);
  const cases = (await fc.sample(inputs, { numRuns: 500, seed }))
    .map(([before, values]) => ({ before, values, ...editText(ini('/x', { section: 's', values }), before) }))
    .filter(({ refusal }) => refusal === undefined);
  const read = configparser(cases.flatMap(({ before, after }) => [before, after]));
  expect(cases.filter(({ notes }) => notes.length === 0).length).toBeGreaterThan(200);
  for (const [i, { before, values, notes }] of cases.entries()) {
    // A note excuses only the value of the key that it names.
    const noted = notes.map((note) => [`s.${/setting (\w+)/.exec(note)?.[1]}`, expect.stringMatching(/^new/)]);
    const expected = { ...withChanges(read[2 * i] ?? {}, 's.', values), ...Object.fromEntries(noted) };
    expect([before, values, read[2 * i + 1]]).toEqual([before, values, expected]);
  }
});

/** The last value of a key wins. */
function gitConfig(text: string): Settings {
  const entries = execFileSync('git', ['config', '--file', '-', '--list', '-z'], { input: text, cwd: '/' })
    .toString()
    .split('\0');
  return Object.fromEntries(entries.map((entry) => [entry.split('\n', 1)[0], entry.replace(/^.*\n?/, '')]));
}

it('git sees exactly the change that ini makes', () => {
  const value = one(
    '',
    ' = a',
    '=a \\\n  b',
    ' = a \\\nk = 1',
    ' = a \\\n[o]',
    ' = a \\\n# c',
    ' = a \\\n',
    ' = a # C:\\',
    ' = "#" \\\n b',
  );
  const entry = joined(one('', '\t', '\t\t'), one('k', 'K', 'blocked', 'other'), value, one('\n', '\n\n'));
  const header = one('[r "a"]\n', '[R "a"]\n', '[r.a]\n', '[r "A"]\n', '[o] # c\n');
  return assertProperty([several(joined(header, several(entry, 3)), 4), changes], (before, values) => {
    const resource = ini('/etc/gitconfig', { section: 'r "a"', values });
    const { after } = editText(resource, before);
    expect(gitConfig(after)).toEqual(withChanges(gitConfig(before), 'r.a.', values));
    expect(editText(resource, after)).toEqual({ after, notes: [] });
  });
});
