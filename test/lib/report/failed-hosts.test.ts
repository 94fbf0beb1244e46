import { expect, test } from 'vitest';
import { commandFailed, connectionLost, KonvergeError, unreachable } from '../../../lib/core/errors.ts';
import { createRecapCounter } from '../../../lib/engine/recap.ts';
import { createJunitDocument } from '../../../lib/report/junit.ts';
import { failedRow } from './live-frame.ts';

const noSudo = new KonvergeError('BecomeFailed', 'a: sudo requires a password', { place: { host: 'a' } });

test.each([
  ['no route', unreachable('a: no route', { place: { host: 'a' } }), true],
  ['connection lost', connectionLost('a: lost', { place: { host: 'a' } }), true],
  ['sudo failed', noSudo, true],
  ['sudo failed, no location', new KonvergeError('BecomeFailed', 'no'), true],
  ['a command failed', commandFailed('failed', { place: { host: 'a' } }), false],
  ['another host cannot be reached', unreachable('b: no route', { place: { host: 'b' } }), false],
] as const)('all views agree on whether a host is unreachable: %s', async (_, error, isUnreachable) => {
  const event = { type: 'host-failed', host: 'a', play: 'p', error, at: 0 } as const;
  const counts = createRecapCounter();
  const document = createJunitDocument();
  for (const view of [counts, document]) view.show(event);
  expect(counts.recap(['a'], new Map())).toMatchObject([{ unreachable: isUnreachable, failed: isUnreachable ? 0 : 1 }]);
  expect((await failedRow(event))?.state).toBe(isUnreachable ? 'unreachable' : 'failed');
  expect(document.text()).toContain(isUnreachable ? 'failures="0" errors="1"' : 'failures="1" errors="0"');
  expect(document.text()).toContain(isUnreachable ? '<error type=' : '<failure type=');
});

test('the live view does not repeat the host name in the error', async () => {
  const row = await failedRow({ type: 'host-failed', host: 'a', error: noSudo, at: 0 });
  expect(row?.detail).toBe('sudo requires a password');
});
