import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { block, type LineOptions, line } from '../../../../lib/resources/files/index.ts';
import { withLine } from '../../../../lib/resources/files/line-placement.ts';
import { assertProperty } from '../../../fuzz/property.ts';
import { editText } from '../../../support/edited-text.ts';

const sshd = '/etc/ssh/sshd_config';
const forwarding = { line: 'X yes', match: /^\s*#?\s*X\s/ };
const maps = 'http {\n  map $a $b {\n    default "{";\n    x 1;\n  }\n  map $a $c {\n    x 1;\n  }\n}\n';
const servers = 'server\n{\n  name a;\n  root /a;\n}\nserver\n{\n  name b;\n  location / {\n    root /l;\n  }\n}\n';
const hosts = '<VirtualHost *:80>\nRoot /a\n</VirtualHost>\n<VirtualHost *:443>\nRoot /b\n</VirtualHost>\n';
const yaml = 'a:\n  port: 1\nb:\n  port: 2\n';
const mongod = 'storage:\n  dbPath: /var/lib/mongodb\n\n# network interfaces\nnet:\n  port: 27017\n';

it.each<[string, string, LineOptions, string, string?]>([
  ['keeps a restriction of Match', sshd, forwarding, 'X yes\nMatch Group sftp\n    X no\n'],
  ['keeps it in any file', '/x', forwarding, 'X yes\nMatch Group sftp\n    X no\n    #X no\n'],
  ['keeps it with replace: all', sshd, { ...forwarding, replace: 'all' }, 'X yes\nmatch Group a\nX no\n'],
  ['keeps it with replace: last', sshd, { ...forwarding, replace: 'last' }, 'X yes\nMatch Group a\nX no\n'],
  [
    'adds a global line',
    sshd,
    forwarding,
    'A 1\n# for a\nMatch User a\n X no\n',
    'A 1\nX yes\n# for a\nMatch User a\n X no\n',
  ],
  [
    'adds it if `after` finds nothing',
    sshd,
    { ...forwarding, after: /^#X/ },
    'Match User a\n B 1\n',
    'X yes\nMatch User a\n B 1\n',
  ],
  [
    'adds it outside a managed block',
    sshd,
    forwarding,
    '# BEGIN a\nA 1\nMatch User a\n B 1\n',
    'X yes\n# BEGIN a\nA 1\nMatch User a\n B 1\n',
  ],
  ['collapses below Match all', sshd, forwarding, 'X no\nMatch all\nX no\n', 'X yes\nMatch all\n'],
  ['appends an indented line', sshd, { line: '  X no' }, 'Match User a\n', 'Match User a\n  X no\n'],
  [
    'adds a line to the Match that `after` names',
    sshd,
    { line: 'X no', after: /^Match User a/ },
    'Match User a\n',
    'Match User a\nX no\n',
  ],
  ['appends a Match', sshd, { line: 'Match User b' }, 'Match User a\n', 'Match User a\nMatch User b\n'],
  [
    'edits the Match that `after` names',
    sshd,
    { ...forwarding, after: /User b/ },
    'X no\nMatch User a\nX no\nMatch User b\nX no\n',
    'X no\nMatch User a\nX no\nMatch User b\nX yes\n',
  ],
  ['keeps equal lines of two blocks', '/x', { line: '    x 1;', after: /map \$a \$c/ }, maps],
  ['keeps them without `after`', '/x', { line: '    x 1;' }, maps],
  [
    'adds the line to the named section',
    '/x',
    { line: 'x=1', after: /^\[b\]/ },
    '[a]\nx=1\n[b]\n',
    '[a]\nx=1\n[b]\nx=1\n',
  ],
  [
    'adds it to the block of the anchor',
    '/x',
    { line: '  root /b;', match: /^\s*root /, after: /name b;/ },
    servers,
    servers.replace('name b;\n', '$&  root /b;\n'),
  ],
  [
    'replaces it in the named tag',
    '/x',
    { line: 'Root /c', match: /^Root/, after: /:443>/ },
    hosts,
    hosts.replace('/b', '/c'),
  ],
  [
    'replaces it below the named key',
    '/x',
    { line: '  port: 3', match: /port:/, after: /^a:/ },
    yaml,
    yaml.replace('1', '3'),
  ],
  [
    'chooses the block by indentation',
    '/x',
    { line: '  root /c;', match: /^\s*root / },
    servers,
    servers.replace('/a', '/c'),
  ],
  [
    'prefers an active line to a comment',
    '/x',
    { line: 'x=1', match: /^;?x=/ },
    '[a]\n;x=0\n[b]\nx=0\n',
    '[a]\n;x=0\n[b]\nx=1\n',
  ],
  [
    'follows a comment to its active line',
    '/x',
    { line: 'x=1', match: /^x=/, after: /^;x=/ },
    '[a]\n;x=0\n[b]\nx=0\n',
    '[a]\n;x=0\n[b]\nx=1\n',
  ],
  [
    'follows a comment to the block that it introduces',
    '/etc/mongod.conf',
    { line: '  port: 27018', match: /^\s*port:/, after: /^# network interfaces/ },
    mongod,
    mongod.replace('27017', '27018'),
  ],
  ['prefers a comment at its own depth', '/x', forwarding, '#X no\na {\n  X no\n}\n', 'X yes\na {\n  X no\n}\n'],
  ['takes no stray indentation for a block', '/x', { line: 'x=1', match: /^\s*x=/ }, 'x=0\na=1\n  x=2\n', 'x=1\na=1\n'],
])('line %s', (_, path, options, before, after = before) => {
  const resource = line(path, options);
  expect(editText(resource, before)).toEqual({ after, notes: [] });
  expect(editText(resource, after)).toEqual({ after, notes: [] });
});

it.each<[string, LineOptions, string, string]>([
  ['/x', { line: 'x=1', match: /^x=/ }, '[a]\nx=1\n[b]\nx=2\n', '2, 4'],
  ['/x', { line: 'Root /c', match: /^Root/ }, hosts, '2, 5'],
  ['/x', { line: '  port: 3', match: /port:/ }, yaml, '2, 4'],
  ['/root/.ssh/config', { line: 'User c', match: /^User/ }, 'Host a\nUser a\nHost b\nUser b\n', '2, 4'],
  [
    '/etc/haproxy/haproxy.cfg',
    { line: 'mode tcp', match: /^mode/ },
    'defaults\nmode http\nbackend b\nmode http\n',
    '2, 4',
  ],
])('line refuses matches in several blocks of %s: %j', (path, options, text, numbers) => {
  expect(editText(line(path, options), text).refusal).toBe(
    `the lines ${numbers} of ${path} match, in different blocks`,
  );
});

it.each([
  ['X no', true],
  ['# why\nX no\nMatch User b\nX yes', true],
  ['Match User b\nX no', false],
  ['  X no', false],
])('a new block with %j goes above Match: %s', (content, isAbove) => {
  const { after } = editText(block(sshd, { name: 'b', content }), 'Match User a\n B 1\n');
  expect(after.startsWith('# BEGIN b')).toBe(isAbove);
});

const bodies = fc.array(fc.constantFrom('x 1;', 'x 2;', '#x 0;', 'y 1;', ''), { maxLength: 4 });
const layouts = [
  (name: number, rows: string[]) => [`[b${name}]`, ...rows],
  (name: number, rows: string[]) => [`b${name} {`, ...rows, '}'],
  (name: number, rows: string[]) => [`<b${name}>`, ...rows, `</b${name}>`],
  (name: number, rows: string[]) => [`Match b${name}`, ...rows],
];

it('line changes only the block that `after` names, and leaves its line there once', () =>
  assertProperty(
    [fc.array(bodies, { minLength: 1, maxLength: 4 }), fc.constantFrom(...layouts), fc.nat()],
    (blocks, layout, n) => {
      const named = n % blocks.length;
      const render = (all: string[][]) => `${all.flatMap((rows, i) => layout(i, rows)).join('\n')}\n`;
      const rows = blocks[named] ?? [];
      const first = Math.max(
        0,
        rows.findIndex((row) => row.includes('x')),
      );
      const expected = rows.filter((row) => !row.includes('x')).toSpliced(first, 0, 'x 1;');

      const placement = { match: /^#?x /, after: new RegExp(`^[^/]*b${named}`) };
      const after = withLine(render(blocks), 'x 1;', placement);
      expect(after).toBe(render(blocks.with(named, expected)));
      expect(withLine(after, 'x 1;', placement)).toBe(after);
    },
  ));

const rows = [
  'x 1',
  '  x 1',
  'x 2',
  '  x 2',
  '#x',
  'a {',
  '}',
  '[s]',
  'Match all',
  'Match User a',
  'b:',
  '  c',
  '<t>',
  '</t>',
  '',
];

it('line is idempotent in any file', () =>
  assertProperty(
    [
      fc.array(fc.constantFrom(...rows), { maxLength: 10 }),
      fc.constantFrom('x 1', '  x 1'),
      fc.record(
        {
          path: fc.constant(sshd),
          match: fc.constantFrom(/x/, /^x 2/),
          after: fc.constantFrom(/^a/, /}/, /b:/, /^#x/, /Match/),
          replace: fc.constantFrom('first', 'last'),
        },
        { requiredKeys: [] },
      ),
    ],
    (lines, desired, { path = '/x', ...options }) => {
      const resource = line(path, { line: desired, ...options });
      const { after, refusal } = editText(resource, `${lines.join('\n')}\n`);
      expect(editText(resource, after)).toEqual({ after, notes: [], refusal });
    },
    0.1,
  ));
