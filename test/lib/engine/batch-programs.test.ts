// Batches of resources that run programs. Each resource here is a stub whose state is a file with its name.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { connectionLost, timedOut } from '../../../lib/core/errors.ts';
import { createConflictTracker } from '../../../lib/engine/conflicts.ts';
import { file, type Script, secret, sh, type Writer } from '../../../lib/index.ts';
import { withBatchedWrite } from '../../../lib/resources/batched-write.ts';
import { currentOwner, tempDir } from '../../support/resource-harness.ts';
import { ensure, listTree, local, useLocalSession, withSequence } from './local-ensure.ts';

useLocalSession();

type Apply = (host: Writer, create: Script, state: string) => Promise<unknown>;

const inTwoCommands: Apply = async (host, create) => {
  await host.run(sh`echo to stdout`, { what: 'prepare' });
  await host.run(sh`echo to stderr >&2; ${create}`, { what: 'create' });
};

const stub = (dir: string, id: string, apply = inTwoCommands) =>
  withBatchedWrite(
    {
      kind: 'stub',
      id,
      probe: { script: sh`cat ${`${dir}/${id}`} 2>/dev/null; exit 0`, parse: (out: Buffer) => out.toString() },
      diff: (state: string) => (state === 'done' ? [] : [{ path: 'create' }]),
      apply: (host: Writer, state: string) => apply(host, sh`printf done >${`${dir}/${id}`}`, state),
    },
    { describe: (state: string) => ({ isAsProbed: sh`[ "$(cat ${`${dir}/${id}`} 2>/dev/null)" = ${state} ]` }) },
  );

const middles: Record<string, [Apply, number]> = {
  succeeds: [inTwoCommands, 2],
  fails: [(host) => host.run(sh`echo refused >&2; exit 3`, { what: 'fail' }), 2],
  'handles an exit code': [
    async (host, create) => {
      const { code, stdout } = await host.run(sh`echo why; exit 3`, { what: 'try', okCodes: [0, 3] });
      if (code === 3) host.note?.(stdout.toString(), 'stub');
      await host.run(create, { what: 'create' });
    },
    4,
  ],
  'refuses what a command prints': [
    async (host, create) => {
      const { stdout } = await host.run(sh`printf 'masked\n\n'`, { what: 'ask' });
      if (stdout.length > 0) throw new Error(JSON.stringify(stdout.toString()));
      await host.run(create, { what: 'create' });
    },
    2,
  ],
  'reads an empty output': [async (host, create) => (await host.run(create, { what: 'create' })).stdout.length, 2],
  'prints a secret': [
    (host) => host.run(sh`cat; exit 1`, { what: 'print', stdin: secret('batch-programs'), secret: true }),
    2,
  ],
  'must run only once': [(host, create) => host.run(create, { what: 'create', runsOnce: true }), 5],
};

async function observe(session: typeof local, apply: Apply) {
  const dir = await tempDir();
  const before = local.trips;
  const log = await ensure(session, [stub(dir, 'a'), stub(dir, 'b', apply), stub(dir, 'c'), stub(dir, 'd')]);
  return { log, tree: listTree(dir), trips: local.trips - before };
}

test.each(Object.entries(middles))('a resource that %s has the result of single writes', async (_, [apply, trips]) => {
  expect(await observe(local, apply)).toEqual({ ...(await observe(withSequence(undefined), apply)), trips });
});

test('without isConverged, the writes after one that had no effect are reported before its error', async () => {
  const { log } = await observe(local, (host) => host.run(sh`exit 0`));
  expect(log.filter(({ status }) => status === 'changed').map(({ id }) => id)).toEqual(['a', 'c', 'd']);
  expect(log.at(-1)).toMatchObject({ code: 'DidNotConverge', place: { resource: 'stub b' } });
});

test('a file and a program do not share a batch', async () => {
  const dir = await tempDir();
  const rewritten = file(`${dir}/a`, { ...currentOwner, mode: 0o644, content: 'first' });
  const rewrite = stub(dir, 'b', (host, create) => host.run(sh`printf second >${`${dir}/a`}; ${create}`));
  expect(await ensure(local, [rewritten, rewrite])).toMatchObject([{ status: 'changed' }, { status: 'changed' }]);
});

test.each([
  ['another role', ['x'], ['a', 'y', 'b']],
  ['an earlier write of the batch', [], ['a', 'x', 'y', 'b']],
  ['an up-to-date resource within the batch', [], ['a', 'done', 'y', 'b']],
])('a resource that undoes %s is refused before its write', async (_, ofFirstRole, ofSecondRole) => {
  async function run(session: typeof local) {
    const dir = await tempDir();
    writeFileSync(`${dir}/done`, 'done');
    const declare = (id: string) => Object.assign(stub(dir, id), /^[ab]$/.test(id) ? {} : { manages: { port: id } });
    const changes: Parameters<typeof createConflictTracker>[0] = [];
    const runRole = (role: string, ids: readonly string[]) =>
      ensure(session, ids.map(declare), {
        conflicts: createConflictTracker(changes, role, () => {}, { subscribe: () => {} }),
      });

    await runRole('first', ofFirstRole);
    return { log: await runRole('second', ofSecondRole), files: readdirSync(dir) };
  }

  const batched = await run(local);
  expect(batched.files).not.toContain('y');
  expect(batched.log.at(-1)).toMatchObject({ message: expect.stringContaining('stub y undoes') });
  expect(batched).toEqual(await run(withSequence(undefined)));
});

test('a timeout belongs to the resource whose command has not ended', async () => {
  const dir = await tempDir();
  const session = withSequence(async (steps) => {
    await local.runSequence?.(steps.slice(0, 3), []);
    throw timedOut('command timed out');
  });
  const log = await ensure(session, [stub(dir, 'a'), stub(dir, 'b'), stub(dir, 'c')]);
  expect(log).toMatchObject([
    { id: 'a', status: 'changed' },
    { id: 'b', status: 'failed' },
    { code: 'TimedOut', touched: true, place: { resource: 'stub b' } },
  ]);
  expect(readdirSync(dir)).toEqual(['a']);
});

test.each([0, 1, 2, 3, 4, 5])('after a connection is lost at step %i, no command is repeated', async (count) => {
  const dir = await tempDir();
  const onceEach = (id: string) =>
    stub(dir, id, async (host, create, state) => {
      if (state === '') await host.run(sh`printf ${id} >>${`${dir}/log`}; printf half >${`${dir}/${id}`}`);
      await host.run(create);
    });
  const session = withSequence(async (steps) => {
    await local.runSequence?.(steps.slice(0, count), []);
    throw connectionLost('cut');
  });
  expect(await ensure(session, ['a', 'b'].map(onceEach))).toMatchObject([{ status: 'changed' }, { status: 'changed' }]);
  expect(readFileSync(`${dir}/log`, 'utf8')).toBe('ab');
});
