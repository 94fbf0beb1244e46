import { expect, it } from 'vitest';
import { block, blockAbsent, line } from '../../../../lib/resources/files/index.ts';
import { editText } from '../../../support/edited-text.ts';

it('a comment as `after` names the block below it', () => {
  const text = (port: number) => `[client]\nport=1\n\n# the server\n[mysqld]\nport=${port}\n`;
  const resource = line('/x', { line: 'port=2', match: /^port=/, after: /^# the server/ });
  expect(editText(resource, text(1)).after).toBe(text(2));
  expect(editText(resource, text(2)).after).toBe(text(2));
});

it.each([
  [line('/x', { line: 'B=1' }), 'A=1 \\\n'],
  [line('/x', { line: 'B=1' }), 'A=1 \\\nB=1\n'],
  [block('/x', { name: 'b', content: 'B=1' }), 'A=1 \\\n'],
])('refuses text that a backslash joins to the line above (%#)', (resource, text) => {
  expect(editText(resource, text).refusal).toMatch(/^line 1 of \/x ends in a backslash.*\[line-joined\]/);
});

it.each([
  [line('/x', { line: 'B=1' }), '# A=1 \\\n'],
  [line('/x', { line: '  -b' }), 'A=-a \\\n'],
  [line('/x', { line: '-b', after: /^A=/ }), 'A=-a \\\n'],
  [line('/x', { line: 'B=1', match: /^B=/ }), 'B=C:\\\nA=1\n'],
  [line('/x', { line: 'B=1 \\', match: /^B=/ }), 'B=0 \\\n  2\n'],
  [line('/x', { line: 'B=1', match: /^B=|^ +-/ }), 'B=0 \\\n  -a\n'],
])('accepts a line that has its effect (%#)', (resource, text) => {
  expect(editText(resource, text)).toEqual({ after: expect.any(String), notes: [] });
});

it('finds a block whose markers have other spaces around them', () => {
  const respaced = 'a\n  # BEGIN b (konverge)\n  old\n  # END b (konverge) \n';
  const other = '# BEGIN bb (konverge)\n# END bb (konverge)\n';
  expect(editText(block('/x', { name: 'b', content: 'new' }), respaced + other).after).toBe(
    `a\n# BEGIN b (konverge)\nnew\n# END b (konverge)\n${other}`,
  );
  expect(editText(blockAbsent('/x', 'b'), respaced + other).after).toBe(`a\n${other}`);
});

it('line refuses to leave the rest of a continued line behind', () => {
  const { refusal } = editText(line('/x', { line: 'OPTS=""', match: /^OPTS=/ }), 'A=1\nOPTS="-a \\\n  -b"\n');
  expect(refusal).toBe('line 2 of /x ends in a backslash, and replacing it would leave its rest behind');
});
