import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  asKonvergeError,
  command,
  defineRole,
  file,
  type RoleContext,
  refused,
  sh,
  tasks,
} from '../../../lib/index.ts';
import { createLineFormatter } from '../../../lib/report/event-lines.ts';
import type { RunEvent } from '../../../lib/report/events.ts';
import { createJunitDocument } from '../../../lib/report/junit.ts';
import { noPaint } from '../../../lib/report/paint.ts';
import { createRecapFormatter } from '../../../lib/report/recap.ts';
import { runLocalPlay } from '../../support/local-play.ts';
import { currentOwner, tempDir } from '../../support/resource-harness.ts';

const write = (path: string, content: string) => file(path, { content, ...currentOwner });
const migrate = () => command('migrate', { run: sh`echo locked >&2; exit 7`, unless: sh`false` });
const problems = (events: readonly RunEvent[]): readonly string[] =>
  events.map(({ type }) => type).filter((type) => ['rescued', 'host-failed', 'note'].includes(type));

test.each<[string, (context: RoleContext, path: string) => Promise<unknown>, string[]]>([
  ['the same call', ({ ensure }, path) => ensure(write(path, 'new'), migrate()), ['rescued']],
  ['a later call', ({ ensure }, path) => ensure(write(path, 'new')).then(() => ensure(migrate())), ['rescued']],
  [
    'another host',
    async ({ ensure, on }, path) => {
      await ensure(write(path, 'new'));
      await (await on('shared')).ensure(migrate());
    },
    ['rescued'],
  ],
  [
    'a read',
    ({ ensure, read }, path) => ensure(write(path, 'new')).then(() => read({ script: sh`false`, parse: String })),
    [],
  ],
])('a catch restores a file after a failure in %s', async (_, attempt, expected) => {
  const path = join(await tempDir(), 'app.conf');
  const step = tasks('app', (context) => attempt(context, path).catch(() => context.ensure(write(path, 'old'))));
  expect(problems(await runLocalPlay(step))).toEqual(expected);
  expect(readFileSync(path, 'utf8')).toBe('old');
});

test.each<[string, (error: unknown) => unknown, string[]]>([
  ['rethrown', (error) => error, ['host-failed']],
  ['rethrown with a fix', (error) => asKonvergeError(error).with({ fix: 'unlock it' }), ['host-failed']],
  ['replaced', () => refused('gave up'), ['rescued', 'host-failed']],
])('an error that is %s is reported once', async (_, convert, expected) => {
  const step = tasks('app', ({ ensure }) =>
    ensure(migrate()).catch((error: unknown) => Promise.reject(convert(error))),
  );
  expect(problems(await runLocalPlay(step))).toEqual(expected);
});

test('a caught failure is printed and counted, and its test case passes', async () => {
  const role = defineRole({ name: 'app', run: ({ ensure }) => ensure(migrate()).catch(() => undefined) });
  const events = await runLocalPlay(role());
  const options = { paint: noPaint, verbose: false, diff: false, profile: false };
  expect(events.flatMap(createLineFormatter(options)).join('\n')).toMatch(
    /^! rescued: web1 · app · command migrate: migrate failed \(exit 7, .*\): locked/,
  );
  expect(events.at(-1)).toMatchObject({ recap: [{ failed: 0, rescued: 1 }] });
  expect(events.map(createRecapFormatter(options)).join('')).toMatch(
    /skipped +rescued +time[^]*, 1 failure rescued, in/,
  );
  const junit = createJunitDocument();
  for (const event of events) junit.show(event);
  expect(junit.text()).toMatch(/tests="1" failures="0"[^]*<system-out>! rescued: /);
});
