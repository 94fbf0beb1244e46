import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { lines, type Script, sh } from '../../lib/index.ts';
import { runOn, shells } from '../support/resource-harness.ts';

/** Each template must print `<`, the value and `>`. */
const templates: Record<string, (value: string) => Script> = {
  unquoted: (value) => sh`printf '<%s>' ${value}`,
  'double quotes': (value) => sh`printf %s "<${value}>"`,
  'single quotes': (value) => sh`printf %s '<${value}>'`,
  'an apostrophe in double quotes': (value) => sh`: "it's"; printf %s "<${value}>"`,
  'escaped quotes': (value) => sh`: \" "\"" '\'; printf '<%s>' ${value}`,
  'a substitution in quotes': (value) => sh`printf %s "$(printf '<%s>' ${value})"`,
  'quotes in a substitution in quotes': (value) => sh`printf %s "$( (printf %s "<${value}>") )"`,
  'case in a substitution': (value) =>
    sh`printf %s "$(case a in a) printf '<%s' ${value}. ;; esac)>" | sed '$s/\.>$/>/'`,
  'after a comment': (value) => sh`: $# a#b \${#HOME} # it's "
printf '<%s>' ${value}`,
  'after a here-document': (value) => sh`: <<-'END' $((1 << 2))
it's "
	END
printf '<%s>' ${value}`,
  'a default value': (value) => sh`v=\${unset:-${value}}; printf '<%s>' "$v"`,
  'a pattern in quotes': (value) => sh`v=${value}'<'; printf %s "\${v#${value}}${value}>"`,
  'sh -c in double quotes': (value) => sh`sh -c "printf '<%s>' ${value}"`,
  'sh -c in single quotes': (value) => sh`sh -ec 'printf "<%s>" ${value}'`,
  'a script in sh -c': (value) => sh`sh -c "${sh`printf '<%s>' ${value}`}"`,
  'a substituted script in quotes': (value) => sh`printf %s "${sh`$(printf '<%s>' ${value})`}"`,
  trap: (value) => sh`(trap 'printf "<%s>" ${value}' EXIT)`,
};

const fragments = [...' \t\n\'"`$\\#;&|()<>{}*?~!aé'.split(''), '$(echo x)', '${HOME}', '\nEND\n'];
const values = [
  '',
  ...(await fc.sample(
    fc.array(fc.constantFrom(...fragments), { minLength: 1 }).map((parts) => parts.join('')),
    { numRuns: 25, seed: 1 },
  )),
];

describe.each(shells)('under %s', (shell) => {
  test.each(Object.entries(templates))('any value arrives unchanged: %s', async (_name, template) => {
    const { stdout } = await runOn(shell, lines(...values.map(template)));
    expect(stdout.toString()).toBe(values.map((value) => `<${value}>`).join(''));
  });
});

test('a list inside quotes is one word', async () => {
  expect((await runOn('dash', sh`printf '<%s>' "${['a b', 'c']}"`)).stdout.toString()).toBe('<a b c>');
});

test.each<[string, (value: string) => Script]>([
  [
    'a here-document',
    (value) => sh`cat <<END
${value}
END`,
  ],
  ['backticks', (value) => sh`echo \`echo ${value}\``],
  ['arithmetic', (value) => sh`echo $((1 + ${value}))`],
  ['a quoted expansion', (value) => sh`echo "\${v:-${value}}"`],
  ['a dollar sign', (value) => sh`echo $${value}`],
  ['a comment', (value) => sh`# ${value}`],
  ['quotes in sh -c', (value) => sh`sh -c "echo '${value}'"`],
  ['a script in quotes', (value) => sh`echo "${lines(sh`${value}`)}"`],
])('a value is refused only if it needs quoting: %s', (_name, template) => {
  expect(template('word').text).toContain('word');
  expect(() => template('a\nb')).toThrow(expect.objectContaining({ code: 'BadInput' }));
});
