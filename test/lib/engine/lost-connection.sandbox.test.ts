// test/faults/lost-connection.servers.test.ts cuts each command of every resource.

import { expect, test } from 'vitest';
import { connectionLost } from '../../../lib/core/errors.ts';
import { reportUnknownResult } from '../../../lib/engine/ensure-steps/lost-command.ts';
import { acceptNotes, command, onChange, output, secret, sh } from '../../../lib/index.ts';
import { machine } from '../resources/machine.ts';
import { runWithCut, startServer, transports } from './cut-connection.ts';

const count = sh`echo ran >>/run/runs`;
const unless = sh`[ -e /run/runs ]`;
const chatter = sh`for i in 1 2 3; do echo $i; sleep 0.05; done`;

/** Returns the outcome of the resource or the host's error, and how often its script has run. */
async function ensureWithCut(resource, options = {}) {
  const host = await machine();
  let commands = 0;
  let outcome;
  const role = async ({ ensure }) => {
    // The offline pass runs this too.
    outcome = undefined;
    const [result] = await ensure(resource);
    outcome = { status: result.status, ...(resource.kind === 'output' && { out: result.out }) };
  };
  const cut = () => commands++ === 0;
  const { error, notes } = await runWithCut(await startServer(), host, role, {
    transport: 'node-ssh',
    cut,
    ...options,
  });
  return { outcome, error: error?.message, notes, runs: await host.sh(sh`wc -l </run/runs`) };
}

test.each(transports)('a command that prints after the loss runs to its end, once (%s)', async (transport) => {
  const result = await ensureWithCut(command('work', { unless, run: sh`${chatter}; ${count}` }), { transport });
  expect(result).toEqual({ outcome: { status: 'changed' }, notes: [], runs: '1' });
});

test('a command that fails after it has satisfied its check fails the host', async () => {
  const result = await ensureWithCut(command('work', { unless, run: sh`${count}; exit 3` }));
  expect(result).toMatchObject({ error: expect.stringContaining('work failed (exit 3,'), runs: '1' });
});

test('a failed command gets the retries that it allows', async () => {
  const run = sh`${count}; [ "$(wc -l </run/runs)" = 2 ]`;
  const result = await ensureWithCut(command('work', { unless, run, retries: 1, delay: 0 }));
  expect(result).toMatchObject({ outcome: { status: 'changed' }, runs: '2' });
});

test('a failed command is reported with its output', async () => {
  const host = await machine();
  const role = ({ ensure }) => ensure(command('work', { unless, run: sh`${chatter}; echo no space >&2; exit 3` }));
  const { error } = await runWithCut(await startServer(), host, role, { transport: 'node-ssh', cut: () => true });
  expect(error).toMatchObject({ code: 'CommandFailed', details: { said: 'no space\n1\n2\n3' } });
});

test('a long output is fetched exactly', async () => {
  const text = `${'é\r\n'.repeat(50_000)}no newline`;
  const result = await ensureWithCut(output('copy', { run: sh`${count}; printf %s ${text}`, parse: String }));
  expect(result).toEqual({ outcome: { status: 'changed', out: text }, notes: [], runs: '1' });
});

test('a failed command with a secret fails the host by its exit code alone', async () => {
  const result = await ensureWithCut(
    command('work', { unless, stdin: secret('hunter-two'), run: sh`${count}; exit 3` }),
  );
  expect(result).toMatchObject({ error: expect.stringContaining('work failed (exit 3) and may have run'), runs: '1' });
});

const printKey = sh`${count}; echo key`;

test.each([
  ['secret', { secret: true }],
  ['secret, with a check that passes', { secret: true, unless }],
  ['from a script with a secret variable', { env: { A: secret('hunter-one') } }],
  ['too large for a copy', { run: sh`${count}; seq 1500000` }],
])('an output that is %s is neither invented nor made again', async (_, options) => {
  const result = await ensureWithCut(output('key', { run: printKey, parse: String, ...options }));
  expect(result).toMatchObject({ outcome: undefined, error: expect.stringContaining('may have run'), runs: '1' });
});

test.each([
  [{}, '600\n600'],
  [{ secret: true }, ''],
  [{ stdin: secret('hunter-two') }, ''],
  [{ stdin: Buffer.from('key'), env: { A: secret('hunter-one') } }, ''],
])('the copy of an output is private, ends with the run, and is not made of a secret (%#)', async (options, modes) => {
  const host = await machine();
  const server = await startServer();
  const copies = sh`find /run -maxdepth 1 -name '*.std*' -printf '%m\n'`;
  let seen;
  const role = async ({ ensure, read }) => {
    await ensure(output('key', { run: printKey, parse: String, ...options }));
    seen = await read({ script: copies, parse: (out) => out.toString().trim() });
  };
  const { error, leftovers } = await runWithCut(server, host, role, { transport: 'node-ssh', cut: () => false });
  expect({ error, leftovers, seen, left: await host.sh(copies) }).toEqual({ leftovers: [], seen: modes, left: '' });
});

test.each(transports)('a command that had not started is sent again (%s)', async (transport) => {
  const key = output('key', { run: sh`${count}; echo key`, parse: String });
  const result = await ensureWithCut(key, { transport, isEarly: true });
  expect(result).toEqual({ outcome: { status: 'changed', out: 'key\n' }, notes: [], runs: '1' });
});

/** As a reboot does, it ends the shell that would have kept its exit code. */
const endShell = sh`${count}; kill -9 0`;
const noCut = { cut: () => false };

test('a command without an exit code is not repeated', async () => {
  const result = await ensureWithCut(command('work', { unless: sh`false`, run: endShell }), noCut);
  expect(result).toMatchObject({ error: expect.stringContaining('work may have run'), runs: '1' });
});

test.each([
  [[], { outcome: undefined, error: expect.stringContaining('work may have run') }],
  [['result-unknown'], { outcome: { status: 'changed' }, notes: [] }],
])('a command without an exit code whose check passes, with %j accepted', async (ids, expected) => {
  const result = await ensureWithCut(acceptNotes(command('work', { unless, run: endShell }), ...ids), noCut);
  expect(result).toMatchObject({ ...expected, runs: '1' });
});

test('a lost result is no fault for a handler, whose record proves its success', () => {
  const work = command('work', { unless, run: count });
  const lost = connectionLost('work may have run');
  expect(() => reportUnknownResult(work, lost)).toThrow('may have run');
  expect(() => reportUnknownResult(onChange('after', { of: [work], run: count }), lost)).not.toThrow();
});
