// The secret variables of `unless` and `until`.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { connectLocal } from '../../../lib/connection/index.ts';
import { parseStates } from '../../../lib/engine/results.ts';
import { command, output, secret, sh, tasks, waitFor } from '../../../lib/index.ts';
import { formerStampKey } from '../../../lib/migrations/handler-keys.ts';
import { runLocalPlay } from '../../support/local-play.ts';
import { probeOn, shells, tempDir } from '../../support/resource-harness.ts';

const password = `hunter-one 'a' "$b" \\n é\n\n`;

/** Returns a check that passes if $A has the password. */
async function checkPassword() {
  const path = `${await tempDir()}/password`;
  writeFileSync(path, password);
  return sh`printf %s "$A" | cmp -s - ${path}`;
}

const declareAll = (check, options) => [
  command('x', { run: sh`false`, unless: check, ...options }),
  output('x', { run: sh`false`, unless: check, parse: String, ...options }),
  waitFor('x', { until: check, seconds: 100, fix: 'none', ...options }),
];

test('each probe of a round trip gets its own secret, which is in no script and no command line', async () => {
  const sent: string[] = [];
  const record = ({ scripts }) => sent.push(...scripts);
  subscribe('konverge:scripts', record);
  onTestFinished(() => void unsubscribe('konverge:scripts', record));
  const session = await connectLocal();
  onTestFinished(() => session.close());

  const check = sh`${await checkPassword()} && ! cat /proc/[0-9]*/cmdline 2>/dev/null | grep -aq 'hunter-on[e] .a'`;
  const resources = [
    // The probes after a background process are sent again.
    command('x', { run: sh`false`, unless: sh`sleep 1 & true` }),
    ...declareAll(check, { env: { A: secret(password) }, shell: 'sh' }),
    ...declareAll(check, { env: { A: secret('hunter-two') }, shell: 'sh' }),
    command('x', { run: sh`false`, unless: sh`env | grep -q hunter-` }),
  ];
  const results = await session.run(
    resources.map(({ probe }) => probe.script),
    { repeatable: true },
  );

  const satisfied = parseStates(resources, results).map((state) => state.satisfied);
  expect(satisfied).toEqual([true, true, true, true, false, false, false, false]);
  expect(sent.join('\n')).toContain('cmp -s');
  expect(sent.join('\n') + JSON.stringify(resources)).not.toMatch(/hunter-(one|two)/);
});

test.each(shells)('a check gets a secret under its own name only, and its output is masked (%s)', async (shell) => {
  const unless = sh`env | grep hunter >&2; false`;
  const resource = command('x', { run: sh`:`, unless, env: { A: secret('hunter-two') } });
  expect(await probeOn(shell, resource)).toEqual({ satisfied: false, checkOutput: 'A=•••••' });
});

test('a secret variable is no part of the key of handler state', () => {
  const commands = (env) =>
    declareAll(sh`true`, { user: 'app', env: { B: 'b', ...env } }).filter((each) => each.effect !== 'wait');
  const keys = (env) => commands(env).map(formerStampKey);
  expect(keys({ A: secret(password) })).toEqual(keys({}));
});

test('hosts with the same check and other secrets do not share a result', async () => {
  const unless = await checkPassword();
  const role = tasks('login', ({ ensure, host }) => {
    const A = secret(host.name === 'web2' ? 'hunter-two' : password);
    return ensure(command('set the password', { run: sh`false`, unless, env: { A } }));
  });

  const events = await runLocalPlay(role, 3, undefined, true);
  const statuses = events.flatMap((event) => (event.type === 'resource' ? `${event.host} ${event.status}` : []));
  expect(statuses.toSorted()).toEqual(['web1 ok', 'web2 would-change', 'web3 ok']);
});

test('a command whose check needs a secret runs once', async () => {
  const rows = `${await tempDir()}/rows`;
  const login = await checkPassword();
  const seed = { run: sh`${login} && echo seed >>${rows}`, unless: sh`${login} && grep -q seed ${rows}` };
  const role = tasks('seed', ({ ensure }) => ensure(command('seed', { ...seed, env: { A: secret(password) } })));

  for (const _ of [1, 2]) expect((await runLocalPlay(role)).at(-1)).toMatchObject({ exitCode: 0 });
  expect(readFileSync(rows, 'utf8')).toBe('seed\n');
});
