import { getEventListeners } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { createSshDialer } from '../../../lib/connection/ssh/dialer.ts';
import { startSshd } from '../../support/sshd.ts';

test('attempts to reach a stopped sshd leave no listener on the signal of the login', async () => {
  const sshd = await startSshd({ ownRun: true });
  onTestFinished(() => sshd.remove());
  await sshd.stop();
  const { signal } = new AbortController();
  const dial = createSshDialer(sshd.target({ transport: 'node-ssh' }), { signal });
  await expect(dial()).rejects.toMatchObject({ code: 'Unreachable' });
  await expect.poll(() => getEventListeners(signal, 'abort')).toEqual([]);
});
