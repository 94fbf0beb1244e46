import { expect, it } from 'vitest';
import { currentRun } from '../../../../lib/core/run.ts';
import { line } from '../../../../lib/resources/files/index.ts';
import { editText } from '../../../support/edited-text.ts';

const text = "ssl = off\n#ssl_ca_file = ''\nssl_cert_file = 'a'\nssl_key_file = 'b'\n#ssl_ciphers = ''\nport = 1\n";
const ssl = { line: 'ssl = on', match: /^#?ssl.+$/ };
const edit = (options: Parameters<typeof line>[1], before = text) => {
  currentRun().settings = { accepted: [] };
  return editText(line('/x', options), before).after;
};

it('refuses to remove the active lines of other keys, unless all matches are asked for', () => {
  expect(() => edit(ssl)).toThrow('removes 2 active lines with another key, starting at line 3');
  expect(() => edit({ line: 'export A=1', match: /^export A/ }, 'export AB=1\nexport A=0\n')).toThrow('line 1');
  expect(edit({ ...ssl, replace: 'all' })).toBe('ssl = on\nport = 1\n');
});

it.each(['ssl=off\nssl off\n#ssl_ca_file = 1\n', 'ssl_enabled = on\n'])(
  'accepts duplicates, comments and a renamed key: %j',
  (before) => {
    expect(edit(ssl, before)).toBe('ssl = on\n');
  },
);

it.each([
  [{ ...ssl, replace: 'last' }, "#ssl_ciphers = ''"],
  [{ ...ssl, replace: 'first' }, 'ssl = off'],
  [{ ...ssl, line: 'tls = on', replace: 'last' }, "#ssl_ciphers = ''"],
] as const)('replaces one match, once: %j', (options, replaced) => {
  const after = text.replace(replaced, options.line);
  expect([edit(options), edit(options, after)]).toEqual([after, after]);
});

it('says how many lines it removes', () => {
  const state = { type: 'file', mode: 0o644, content: Buffer.from(text) };
  // @ts-expect-error -- the diff reads nothing else
  const changes = line('/x', ssl).diff(state);
  expect(changes.map(({ path }) => path)).toEqual(['write line', 'remove 4 other matching lines']);
});
