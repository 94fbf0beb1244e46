import { expect, test } from 'vitest';
import { createShortSecretMask } from '../../../lib/core/secret.ts';
import { command, output, secret, secretText, sh, tasks } from '../../../lib/index.ts';
import { runLocalPlay } from '../../support/local-play.ts';
import { sandbox } from '../../support/sandbox.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

const pin = () => secret('q7$z');

test('only whole words are masked, and only the secrets of the input', () => {
  secret('yes');
  secret('q7$z-and-more');
  const hide = createShortSecretMask([secretText`PIN=${pin()}`]);
  expect(hide("'q7$z' aq7$z yes q7$z-and-more")).toBe("'•••••' aq7$z yes •••••");
  expect(createShortSecretMask([undefined])('q7$z')).toBe('q7$z');
});

test.each([
  ['env', () => ({ env: { PIN: pin() }, unless: sh`false`, run: sh`echo "bad $PIN"; echo "$PIN" >&2; exit 1` })],
  ['stdin', () => ({ stdin: pin(), unless: sh`false`, run: sh`echo "bad $(cat)"; exit 1` })],
  ['the env of unless', () => ({ env: { PIN: pin() }, unless: sh`echo "bad $PIN" >&2; false`, run: sh`:` })],
])('a short secret in %s is in no event', async (_, options) => {
  const box = await sandbox();
  const step = tasks('login', ({ ensure }) => ensure(command('login', options())));
  const events = await runLocalPlay(step, 1, () => box);
  const text = JSON.stringify(events.map((event) => [event, event.error?.message, event.error?.details]));
  expect(text).toContain('bad •••••');
  expect(text).not.toContain('q7$z');
});

test('the parsed output keeps it', async () => {
  const results = [];
  const echo = output('echo', {
    stdin: pin(),
    unless: sh`test -e /etc/x`,
    run: sh`cat; : >/etc/x`,
    parse: (text) => results.push(text),
  });
  await (await sandboxHost()).run(({ ensure }) => ensure(echo));
  expect(results).toEqual(['q7$z']);
});
