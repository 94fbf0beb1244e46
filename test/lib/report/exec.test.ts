import { expect, test } from 'vitest';
import { commandFailed, interrupted, unreachable } from '../../../lib/core/errors.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { ExecEvent } from '../../../lib/report/events.ts';
import { createExecView } from '../../../lib/report/exec.ts';
import { fakeStream } from '../../support/fake-stream.ts';

const line = (host: string, text: string, stream: 'stdout' | 'stderr' = 'stdout'): ExecEvent => ({
  type: 'exec-line',
  host,
  stream,
  line: text,
  at: 1,
});
const exit = (host: string, code = 0): ExecEvent => ({ type: 'exec-exit', host, code, ms: 5, at: 5 });
const begin = (...hosts: readonly string[]): ExecEvent => ({ type: 'exec-start', hosts, at: 0 });
const end = (exitCode = 0): ExecEvent => ({ type: 'exec-end', exitCode, ms: 9, at: 9 });

async function render(
  events: readonly ExecEvent[],
  overrides: { fold?: boolean; json?: boolean; env?: NodeJS.ProcessEnv } = {},
) {
  const stdout = fakeStream();
  const stderr = fakeStream();
  const view = createExecView({ json: false, fold: false, verbose: false, env: {}, ...overrides, stdout, stderr });
  for (const event of events) view.show(event);
  await view.close();
  return { stdout: stdout.text(), stderr: stderr.text() };
}

test('host names are aligned, spaces are kept and control codes are stripped', async () => {
  const events = [
    begin('a', 'long'),
    line('a', '  x  y'),
    line('long', '1%\r2%\r'),
    line('a', '\u001b[2J\u001b[1mz'),
    line('a', ''),
  ];
  expect(await render([...events, end()])).toMatchObject({ stdout: 'a    |   x  y\nlong | 2%\na    | z\na    |\n' });
});

test('FORCE_COLOR enables colors', async () => {
  const { stdout } = await render([begin('a'), line('a', 'x', 'stderr'), line('a', 'y')], {
    env: { FORCE_COLOR: '1' },
  });
  expect(stdout).toBe('\u001b[36ma\u001b[39m \u001b[31m!\u001b[39m \u001b[31mx\u001b[39m\n\u001b[36ma\u001b[39m | y\n');
});

test('--fold groups hosts with the same output and exit code, regardless of stream interleaving', async () => {
  const events: ExecEvent[] = [
    begin('a', 'b', 'c', 'd', 'e', 'f'),
    line('a', 'out'),
    line('a', 'err', 'stderr'),
    exit('a'),
    line('b', 'err', 'stderr'),
    line('b', 'out'),
    exit('b'),
    line('c', 'out'),
    line('c', 'err', 'stderr'),
    exit('c', 3),
    exit('d'),
    { type: 'host-failed', host: 'e', error: unreachable('gone'), at: 3 },
    line('f', 'half'),
    { type: 'host-failed', host: 'f', error: commandFailed('too much'), at: 3 },
    end(2),
  ];
  const { stdout, stderr } = await render(events, { fold: true });
  expect(stdout).toBe(
    'a, b\n  | out\n  ! err\n\nc (exit 3)\n  | out\n  ! err\n\nd\n  (no output)\n\nf (no exit code)\n  | half\n',
  );
  expect(stderr).toBe(`✖ e: gone
✖ f: too much
exit 0         a, b, d
exit 3         c
Unreachable    e
CommandFailed  f
3 of 6 hosts failed, in 9 ms; retry with --limit 'c,e,f'
`);
});

test.each([
  [[begin('a'), exit('a'), end()], '1 host, exit 0, in 9 ms.\n'],
  [[begin('a', 'b'), exit('a'), exit('b'), end()], '2 hosts, exit 0 everywhere, in 9 ms.\n'],
  [
    [begin('a', 'b'), exit('a'), { type: 'host-failed', host: 'b', error: interrupted('stopped'), at: 1 }, end(130)],
    'exit 0       a\nInterrupted  b\nInterrupted after 9 ms.\n',
  ],
] satisfies [ExecEvent[], string][])('the summary goes to stderr: case %#', async (events, text) => {
  expect(await render(events)).toEqual({ stdout: '', stderr: text });
});

test.each([{}, { fold: true }, { json: true }])('no secret is shown: %j', async (overrides) => {
  secret('canary "of" exec');
  const error = commandFailed('canary "of" exec', { said: 'canary "of" exec' });
  const events: ExecEvent[] = [
    begin('a'),
    line('a', 'it is canary "of" exec'),
    { type: 'host-failed', host: 'a', error, at: 1 },
    end(2),
  ];
  const { stdout, stderr } = await render(events, overrides);
  expect(`${stdout}${stderr}`).not.toContain('canary');
  expect(stdout).toContain('it is •••••');
});
