import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { connectLocal, type Session } from '../../../lib/connection/index.ts';
import { asKonvergeError, connectionLost, interrupted } from '../../../lib/core/errors.ts';
import { type EnsureContext, ensureAll } from '../../../lib/engine/ensure.ts';
import { type AnyResource, command, file, onChange, sh } from '../../../lib/index.ts';
import { statePath } from '../../../lib/script/state-dir.ts';
import { currentOwner, tempDir } from '../../support/resource-harness.ts';

let local: Session;
beforeAll(async () => {
  local = await connectLocal();
});
afterAll(() => local.close());

const withSequence = (runSequence: Session['runSequence']): Session =>
  Object.assign(Object.create(null), {
    host: local.host,
    run: local.run.bind(local),
    upload: local.upload.bind(local),
    runSequence,
  });

/** Returns the events and the error of one `ensure`. */
async function ensure(session: Session, resources: readonly AnyResource[], more: Partial<EnsureContext> = {}) {
  const log: unknown[] = [];
  const context: EnsureContext = {
    session,
    check: false,
    changed: new WeakSet(),
    probe: (scripts) => session.run(scripts, { repeatable: true }),
    beforeApply: () => Promise.resolve(),
    afterApply: () => {},
    throwIfInterrupted: () => {},
    assertPlanned: () => {},
    note: (text) => void log.push(text),
    reportOutput: (what, line) => void log.push([what, line]),
    report: ({ id }, status, changes) => void log.push({ id, status, changes }),
    ...more,
  };
  await ensureAll(context, resources).catch((thrown: unknown) => {
    const { code, message, details } = asKonvergeError(thrown);
    log.push({ code, message, said: details.said, touched: details.touched, place: details.place });
  });
  return log;
}

const listTree = (dir: string): string =>
  execFileSync('sh', ['-c', "{ find . -printf '%p %y %m\\n'; grep -r '' .; } | sort"], { cwd: dir, encoding: 'utf8' });

const stamps = statePath('/var/lib/konverge/changes');

/** `alias/x` and `real/x` are one file. */
const prepare = (dir: string) =>
  local.run([
    sh`cd ${dir} && rm -rf ./* && umask 022 && mkdir real && ln -s real alias && ln -s old link
printf one >old; printf one >same; [ ! "$KONVERGE_USER_STATE" ] || rm -rf "$KONVERGE_USER_STATE"/*`,
  ]);

const entry = fc.record({
  name: fc.constantFrom('a', 'b', 'c', 'd', "it's", 'a/below', 'old', 'same', 'link', 'real/x', 'alias/x'),
  content: fc.constantFrom('one', 'two\n', ''),
  mode: fc.constantFrom(0o644, 0o644, 0o600),
  variant: fc.oneof(
    { weight: 3, arbitrary: fc.constant('plain') },
    { weight: 1, arbitrary: fc.constantFrom('unknown owner', 'rejected', 'watched', 'after chmod', 'initial') },
  ),
});
type Entry = typeof entry extends fc.Arbitrary<infer T> ? T : never;

function declare(dir: string, { name, content, mode, variant }: Entry): readonly AnyResource[] {
  const resource = file(`${dir}/${name}`, {
    ...currentOwner,
    content,
    mode,
    replace: variant !== 'initial',
    ...(variant === 'unknown owner' && { owner: 'no-such-user' }),
    ...(variant === 'rejected' && { validate: () => sh`false` }),
  });
  if (variant === 'watched') return [resource, onChange(name, { of: [resource], run: sh`ls ${dir} >>${dir}/handled` })];
  if (variant !== 'after chmod') return [resource];
  return [command(name, { run: sh`chmod 640 ${dir}/same; : >${dir}/b`, unless: sh`[ -e ${dir}/b ]` }), resource];
}

test('batched writes give the events, errors, files and stamps of single writes', async () => {
  const dir = await tempDir();
  const trips = { single: 0, batched: 0 };
  async function observe(path: keyof typeof trips, entries: readonly Entry[]) {
    await prepare(dir);
    const before = local.trips;
    const resources = entries.flatMap((each) => declare(dir, each));
    const log = await ensure(path === 'batched' ? local : withSequence(undefined), resources);
    trips[path] += local.trips - before;
    return { log, tree: listTree(dir), stamps: (await local.run([sh`ls ${stamps}`]))[0]?.stdout.toString() };
  }
  const plain = (name: Entry['name']): Entry => ({ name, content: 'one', mode: 0o644, variant: 'plain' });
  const examples: [Entry[]][] = [
    [[plain('real/x'), plain('alias/x'), plain('c')]],
    [[{ ...plain('a'), variant: 'after chmod' }, plain('same'), plain('c')]],
    [[plain('a'), { ...plain('c'), variant: 'unknown owner' }, plain('d')]],
    [[plain('a/below'), plain('a'), plain('c')]],
  ];
  await fc.assert(
    fc.asyncProperty(
      fc.uniqueArray(entry, { minLength: 3, maxLength: 7, selector: ({ name }) => name }),
      async (entries) => {
        expect(await observe('batched', entries)).toEqual(await observe('single', entries));
      },
    ),
    { seed: 94, numRuns: 16, examples },
  );
  expect(trips.batched).toBeLessThan(trips.single);
});

const newFiles = (dir: string, length: number) =>
  Array.from({ length }, (_, i) => file(`${dir}/${i}`, { ...currentOwner, content: `${i}\n` }));
const changedEvents = (length: number) => Array.from({ length }, () => ({ status: 'changed' }));

test('Ctrl-C takes effect after a batch of 40 writes, which are all reported', async () => {
  const [dir, before] = [await tempDir(), local.trips];
  function throwIfInterrupted(): void {
    if (local.trips - before >= 2) throw interrupted('interrupted');
  }
  const log = await ensure(local, newFiles(dir, 42), { throwIfInterrupted });
  expect(log).toMatchObject([...changedEvents(40), { status: 'failed' }, { code: 'Interrupted' }]);
  expect([listTree(dir).match(/ f 644/g)?.length, local.trips - before]).toEqual([40, 2]);
});

test.each([0, 1, 3, 4, 8])(
  'a connection that is lost after %i steps of a batch changes nothing in the result',
  async (count) => {
    const dir = await tempDir();
    const session = withSequence(async (steps) => {
      await local.runSequence?.(steps.slice(0, count), []);
      throw connectionLost('cut');
    });
    expect(await ensure(session, newFiles(dir, 3))).toMatchObject(changedEvents(3));
    expect(listTree(dir).match(/\d:\d/g)).toEqual(['0:0', '1:1', '2:2']);
  },
);

test('a batch ends at a write that has left the wrong mode', async () => {
  const dir = await tempDir();
  const stubOfChmod = sh`chmod() { :; }`;
  const session = withSequence(
    (steps, probes) =>
      local.runSequence?.(
        steps.map((step) => ({ ...step, script: sh`${stubOfChmod}; ${step.script}` })),
        probes,
      ) ?? Promise.reject(new Error('the session has no runSequence')),
  );
  expect(await ensure(session, newFiles(dir, 3))).toMatchObject([{ status: 'failed' }, { code: 'DidNotConverge' }]);
  expect(listTree(dir).match(/\d:\d/g)).toEqual(['0:0']);
});

test('with a plan, no file is written before its approval', async () => {
  const dir = await tempDir();
  await ensure(local, newFiles(dir, 3), {
    changeHistory: { isRollback: () => false, record: () => Promise.resolve() },
    assertPlanned({ id }) {
      if (id === `${dir}/1`) throw new Error('not in the plan');
    },
  });
  expect(listTree(dir).match(/\d:\d/g)).toEqual(['0:0']);
});
