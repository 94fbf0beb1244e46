import { expect, test } from 'vitest';
import { waitOnSharedHost } from '../../../kube/api/shared-wait.ts';
import { sh } from '../../../lib/index.ts';
import { localWriter, noPriorChanges, tempDir } from '../../support/resource-harness.ts';

const options = { fix: 'start it' };

test('each check is a call of its own', async () => {
  const seen = `${await tempDir()}/seen`;
  const writer = localWriter();
  const wait = waitOnSharedHost('it runs', { ...options, seconds: 60, until: sh`[ -e ${seen} ] || ! : >${seen}` });
  await wait.apply(writer, undefined, noPriorChanges);
  expect(writer.scripts).toHaveLength(2);
});

test('a timeout has the last output, whatever the exit code', async () => {
  const wait = waitOnSharedHost('it runs', { ...options, seconds: 0, until: sh`echo not yet >&2; exit 124` });
  await expect(wait.apply(localWriter(), undefined, noPriorChanges)).rejects.toMatchObject({
    code: 'TimedOut',
    message: 'timed out after 0 s waiting for: it runs',
    details: { said: 'not yet', fix: expect.stringContaining('start it') },
  });
});
