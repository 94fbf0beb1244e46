import { expect, test } from 'vitest';
import { refused } from '../../../lib/core/errors.ts';
import { planned } from '../../../lib/resources/planned.ts';
import { precondition } from '../../../lib/resources/precondition.ts';
import { sh } from '../../../lib/script/sh.ts';
import { localWriter, noPriorChanges } from '../../support/resource-harness.ts';

const host = localWriter('dash');

test('planned reports its changes and cannot be applied', async () => {
  const token = planned('output', 'token', [{ path: 'token', to: 'made' }]);
  expect(token.probe.parse(Buffer.from('whatever'))).toBeUndefined();
  expect(token.diff(undefined, noPriorChanges)).toEqual([{ path: 'token', to: 'made' }]);
  await expect(token.apply(host, undefined, noPriorChanges)).rejects.toThrow('output token is a --check placeholder');
});

test('precondition refuses a host and changes nothing', async () => {
  const probe = { script: sh`:`, parse: (out: Buffer) => out.toString() };
  const quiet = precondition('quiet', 'host', {
    probe,
    refuse: (output) => (output === '' ? undefined : refused(`found ${output}`)),
  });
  expect(quiet.diff('x', noPriorChanges)).toEqual([]);
  await expect(quiet.apply(host, 'x', noPriorChanges)).resolves.toBeUndefined();
  expect([quiet.refuse?.(''), quiet.refuse?.('x')?.message]).toEqual([undefined, 'found x']);
});
