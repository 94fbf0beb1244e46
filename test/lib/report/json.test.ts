import { expect, test } from 'vitest';
import { secret } from '../../../lib/core/secret.ts';
import { createView } from '../../../lib/report/index.ts';
import { serializeEvent } from '../../../lib/report/json.ts';
import { fakeStream } from '../../support/fake-stream.ts';
import { resourceEvent, sampleRun, validationError } from '../../support/sample-events.ts';

test('the JSON view prints only one versioned event per line, even on a terminal', async () => {
  const stdout = fakeStream({ isTTY: true });
  const view = createView({ json: true, plain: false, verbose: true, diff: true, check: false, stdout });
  for (const event of sampleRun()) view.show(event);
  await view.close();
  const lines = stdout.text().trimEnd().split('\n');
  const events = lines.map((line): unknown => JSON.parse(line));
  expect(events).toHaveLength(sampleRun().length);
  expect(events.filter((event) => !isVersioned(event))).toEqual([]);
  expect(events[0]).toEqual({ v: 1, ...sampleRun()[0] });
});

const isVersioned = (event: unknown): boolean =>
  typeof event === 'object' && event !== null && 'v' in event && event.v === 1 && 'type' in event;

test('an error has its details, including `mend` and `said`, but no stack', () => {
  const { details } = validationError;
  expect(JSON.parse(serializeEvent({ type: 'host-failed', host: 'mn01', error: validationError, at: 5 }))).toEqual({
    v: 1,
    type: 'host-failed',
    host: 'mn01',
    error: { code: 'CommandFailed', message: 'validation failed', ...details, said: details.said, mend: details.fix },
    at: 5,
  });
});

test('a secret is masked even where JSON would escape it', () => {
  secret('can"ary\\with\tescapes');
  const event = resourceEvent('a', { changes: [{ path: 'x', to: 'is can"ary\\with\tescapes here' }] });
  expect(JSON.parse(serializeEvent(event))).toMatchObject({ changes: [{ to: 'is ••••• here' }] });
});
