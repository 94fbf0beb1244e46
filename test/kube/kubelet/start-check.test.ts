import { expect, test } from 'vitest';
import { asFailedStart } from '../../../kube/kubelet/start-check.ts';
import { KonvergeError, sh, waitFor } from '../../../lib/index.ts';

test.each([
  ['TimedOut', 'CommandFailed'],
  ['ConnectionLost', 'ConnectionLost'],
] as const)('a wait for the kubelet that fails with %s after a change has the code %s', async (thrown, code) => {
  const error = new KonvergeError(thrown, 'no answer', { fix: 'see the journal' });
  const wait = { ...waitFor('a', { until: sh`false`, seconds: 1, fix: '' }), apply: () => Promise.reject(error) };
  await expect(asFailedStart(wait).apply()).rejects.toMatchObject({
    code,
    message: 'no answer',
    details: { fix: 'see the journal' },
  });
});
