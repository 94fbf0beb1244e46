import { expect, test } from 'vitest';
import { commandFailed } from '../../../lib/core/errors.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { RunEvent } from '../../../lib/report/events.ts';
import { createView } from '../../../lib/report/index.ts';
import { fakeStream } from '../../support/fake-stream.ts';
import { hostRecap, resourceEvent } from '../../support/sample-events.ts';

const canary = 'c4n4ry-7f3a"quoted"';

/** Events with the secret in every field that can hold text. */
const events: readonly RunEvent[] = [
  { type: 'run-start', playbook: 'site', check: false, hosts: ['a'], at: 0 },
  { type: 'play-start', play: `play ${canary}`, hosts: ['a'], at: 0 },
  { type: 'role-start', host: 'a', play: 'p', role: 'r', at: 0 },
  resourceEvent('a', {
    id: `/etc/${canary}`,
    status: 'changed',
    changes: [{ path: canary, from: canary, to: `new ${canary}`, text: { before: 'x\n', after: `pass ${canary}\n` } }],
  }),
  resourceEvent('a', { id: canary }),
  { type: 'note', host: 'a', role: 'r', text: canary, at: 0 },
  { type: 'output', host: 'a', role: 'r', what: canary, line: `output ${canary}`, at: 0 },
  {
    type: 'host-failed',
    host: 'a',
    error: commandFailed(canary, {
      ran: canary,
      said: `${canary}\n`,
      fix: canary,
      place: { resource: canary },
      cause: new Error(canary),
    }),
    at: 0,
  },
  { type: 'run-end', recap: [hostRecap('a')], exitCode: 2, ms: 1, at: 1 },
];

test.each([
  { json: true, plain: false, isTTY: false },
  { json: false, plain: true, isTTY: false },
  { json: false, plain: false, isTTY: true },
])('no view ever shows a secret: %j', async ({ isTTY, ...options }) => {
  secret(canary);
  const stdout = fakeStream({ isTTY, columns: 200 });
  const view = createView({ ...options, verbose: true, diff: true, check: false, profile: true, stdout, env: {} });
  for (const event of events) {
    view.show(event);
    // Lets the live view draw a frame for each event.
    if (isTTY) await new Promise((resolve) => setTimeout(resolve, 110));
  }
  await view.close();
  expect(stdout.text()).not.toContain('c4n4ry');
  expect(stdout.text()).toContain('•••••');
});
