import { expect, it } from 'vitest';
import { block, blockAbsent, line } from '../../../../lib/resources/files/index.ts';
import { editText } from '../../../support/edited-text.ts';

const sshd = '/etc/ssh/sshd_config';
const noRoot = line(sshd, { line: 'PermitRootLogin no', match: /^PermitRootLogin / });
const settings = block(sshd, { name: 'b', content: 'PermitRootLogin no\nMatch User a\nX11Forwarding no' });

it.each([
  [noRoot, 'permitrootlogin\tyes\n', 'sshd ignores line 2, because line 1 has the same keyword'],
  [noRoot, 'Match User a\n  X11Forwarding no\n', 'line 3 applies only to the Match in line 1'],
  [settings, 'X11Forwarding yes\nPermitRootLogin yes\n', 'sshd ignores line 4, because line 2 has the same keyword'],
  [settings, 'Match User b\n', 'line 3 applies only to the Match in line 1'],
  [line('/x', { line: 'B=1' }), 'A=1 \\\n', 'line 1 ends in a backslash, so line 2 may count as a part of it'],
  [
    block('/x', { name: 'b', content: 'new' }),
    '  # BEGIN b (konverge)\n  old\n  # END b (konverge)\n',
    'line 1 starts a block b',
  ],
  [blockAbsent('/x', 'b'), 'a\n# BEGIN b (konverge) \nold\n# END b (konverge) \n', 'line 2 starts a block b'],
])('notes a line that does not have its effect (%#)', (resource, text, note) => {
  expect(editText(resource, text).notes).toEqual([expect.stringContaining(note)]);
});

it.each([
  [noRoot, '#PermitRootLogin yes\n  PermitRootLogin no\n'],
  [noRoot, 'PermitRootLogin yes\nMatch User a\n'],
  [noRoot, 'Match User a\n  PermitRootLogin yes\nMatch all\n'],
  [line(sshd, { line: 'Port 2222' }), 'Port 22\n'],
  [line(sshd, { line: '  X11Forwarding no' }), 'Match User a\n'],
  [line(sshd, { line: 'X11Forwarding no', after: /^Match / }), 'Match User a\n'],
  [block(sshd, { name: 'b', content: 'Match User a\nX11Forwarding no' }), 'X11Forwarding yes\nMatch User b\n'],
  [line('/x', { line: 'B=1' }), '# A=1 \\\n'],
  [line('/x', { line: 'B=1', match: /^B=/ }), 'B=C:\\\nA=1\n'],
  [line('/x', { line: 'B=1 \\', match: /^B=/ }), 'B=0 \\\n  2\n'],
  [line('/x', { line: 'B=1', match: /^B=|^ +-/ }), 'B=0 \\\n  -a\n'],
])('has no note for a line that has its effect (%#)', (resource, text) => {
  expect(editText(resource, text)).toEqual({ after: expect.any(String), notes: [] });
});

it('line refuses to leave the rest of a continued line behind', () => {
  const { refusal } = editText(line('/x', { line: 'OPTS=""', match: /^OPTS=/ }), 'A=1\nOPTS="-a \\\n  -b"\n');
  expect(refusal).toBe('line 2 of /x ends in a backslash, and replacing it would leave its rest behind');
});
