import { chmodSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Session } from '../../../lib/connection/index.ts';
import { connectionLost, interrupted, refused } from '../../../lib/core/errors.ts';
import { createConflictTracker } from '../../../lib/engine/conflicts.ts';
import type { EnsureContext } from '../../../lib/engine/ensure.ts';
import {
  type AnyResource,
  absent,
  block,
  command,
  directory,
  edit,
  file,
  ini,
  jsonKeys,
  line,
  onChange,
  secret,
  sh,
  symlink,
} from '../../../lib/index.ts';
import { rootStateDir, statePath } from '../../../lib/script/state-dir.ts';
import { createChangeHistory } from '../../../lib/state/rollback.ts';
import { currentOwner, tempDir } from '../../support/resource-harness.ts';
import { ensure, listTree, local, rejectingService, useLocalSession, withSequence } from './local-ensure.ts';

useLocalSession();

/** Other users can enter it, so the diffs of its files are shown. */
async function createPublicDir(): Promise<string> {
  const dir = await tempDir();
  chmodSync(dir, 0o755);
  return dir;
}

/** `alias/x` and `real/x` are one file. */
const prepare = (dir: string) =>
  local.run([
    sh`cd ${dir} && rm -rf ./* && umask 022 && mkdir real && ln -s real alias && ln -s old link
printf one >old; printf one >same; printf one >real/old; [ ! "$KONVERGE_USER_STATE" ] || rm -rf "$KONVERGE_USER_STATE"/*`,
  ]);

const edits = ['line', 'replaced line', 'block', 'ini', 'json', 'repeating edit'] as const;
const entry = fc.record({
  kind: fc.oneof(
    { weight: 3, arbitrary: fc.constant('file') },
    { weight: 3, arbitrary: fc.constantFrom('directory', 'symlink', 'absent') },
    { weight: 2, arbitrary: fc.constantFrom(...edits) },
  ),
  name: fc.oneof(
    fc.constantFrom('a', 'b', 'c', 'd', "it's", 'a/below'),
    fc.constantFrom('old', 'old', 'same', 'link', 'real', 'alias', 'real/x', 'alias/x', 'real/old', 'alias/old'),
  ),
  content: fc.constantFrom('one', 'two\n', ''),
  mode: fc.constantFrom(0o644, 0o644, 0o600),
  variant: fc.oneof(
    { weight: 3, arbitrary: fc.constant('plain') },
    { weight: 1, arbitrary: fc.constantFrom('unknown owner', 'rejected', 'watched', 'after chmod', 'initial') },
    { weight: 1, arbitrary: fc.constantFrom('rolled back', 'unplanned') },
  ),
});
type Entry = typeof entry extends fc.Arbitrary<infer T> ? T : never;

function create(path: string, { kind, content, mode, variant }: Entry): AnyResource {
  const owners = { ...currentOwner, ...(variant === 'unknown owner' && { owner: 'no-such-user' }) };
  const validation = variant === 'rejected' ? { validate: () => sh`false` } : {};
  const part = { ...validation, create: variant !== 'initial', ...(mode === 0o600 && { mode }) };
  const value = content.trim() || 'none';
  const factories = {
    file: () => file(path, { ...owners, ...validation, content, mode, replace: variant !== 'initial' }),
    directory: () => directory(path, { ...owners, mode: mode === 0o600 ? 0o700 : 0o755 }),
    symlink: () => symlink(path, { one: 'old', two: 'real' }[value] ?? 'missing'),
    absent: () => absent(path, { recursive: true }),
    line: () => line(path, { ...part, line: value }),
    'replaced line': () => line(path, { ...part, line: `key ${value}`, match: /^key / }),
    block: () => block(path, { ...part, name: value, content }),
    ini: () => ini(path, { ...part, section: 'main', values: { [value]: 'on' } }),
    json: () => jsonKeys(path, { ...part, values: { [value]: true } }),
    'repeating edit': () => edit(path, { name: 'longer', each: (text) => `${text}!` }),
  };
  return factories[kind]();
}

function declare(dir: string, given: Entry): readonly AnyResource[] {
  const { name, variant } = given;
  const resource = create(`${dir}/${name}`, given);
  if (variant === 'watched') return [resource, onChange(name, { of: [resource], run: sh`ls ${dir} >>${dir}/handled` })];
  if (variant !== 'after chmod') return [resource];
  const run = sh`chmod 640 ${dir}/same; chmod 700 ${dir}/real; : >${dir}/b`;
  return [command(name, { run, unless: sh`[ -e ${dir}/b ]` }), resource];
}

/** A stub of a plan that lists all resources but those of 'unplanned' entries. The history is the real one. */
function withPlan(dir: string, entries: readonly Entry[]): Partial<EnsureContext> {
  const planned = entries.filter(({ variant }) => variant !== 'unplanned');
  const remaining = new Set(['validate', ...planned.flatMap(({ name }) => [name, `${dir}/${name}`])]);
  return {
    changeHistory: createChangeHistory(),
    assertPlanned({ id }, isRollback) {
      if (!remaining.delete(id.replace(/: .*/, '')) && !isRollback) throw refused(`${id} is not in the plan`);
    },
  };
}

const plain = (name: Entry['name']): Entry => ({ kind: 'file', name, content: 'one', mode: 0o644, variant: 'plain' });
const of = (kind: Entry['kind'], name: Entry['name'], more: Partial<Entry> = {}): Entry => ({
  ...edited(name),
  kind,
  ...more,
});
const edited = (name: Entry['name'], variant: Entry['variant'] = 'plain'): Entry => ({
  ...plain(name),
  content: 'two\n',
  variant,
});

/** Applies the entries. Then it puts back the files of `prepare`, like a role that handles a failure. */
async function observe(session: Session, dir: string, entries: readonly Entry[], hasPlan: boolean) {
  await prepare(dir);
  const resources = entries.flatMap((each) => declare(dir, each));
  const validated = resources.filter(({ id }) =>
    entries.some(({ name, variant }) => variant === 'rolled back' && id === `${dir}/${name}`),
  );
  if (validated.length > 0) resources.push(rejectingService(validated));
  const plan = hasPlan ? withPlan(dir, entries) : {};
  const applied = { log: await ensure(session, resources, plan), tree: listTree(dir) };
  const [state] = await local.run([sh`cd ${statePath(rootStateDir)} && ls -R changes rollback`]);
  const original = [plain('old'), plain('same')].flatMap((each) => declare(dir, each));
  const undone = { log: await ensure(session, original, plan), tree: listTree(dir) };
  return { applied, state: state?.stdout.toString(), undone };
}

test('batched writes give the events, errors, files, stamps and rollbacks of single writes, also with a plan', async () => {
  const dir = await createPublicDir();
  const examples: [Entry[], boolean][] = [
    [[plain('real/x'), plain('alias/x'), plain('c')], false],
    [[{ ...plain('a'), variant: 'after chmod' }, plain('same'), plain('c')], false],
    [[plain('a'), edited('c', 'unknown owner'), plain('d')], false],
    [[plain('a/below'), plain('a'), plain('c')], false],
    [[plain('a'), edited('same'), edited('old', 'rolled back'), edited('c', 'rolled back')], false],
    [[edited('old'), edited('same'), edited('c', 'unplanned')], true],
    // A later write would undo an earlier one, or hide it from its probe.
    [[plain('alias/x'), of('symlink', 'alias', { content: '' }), plain('c')], false],
    [[edited('real/old'), of('absent', 'alias/old'), plain('c')], false],
    [[of('replaced line', 'old'), of('replaced line', 'old', { content: 'one' }), plain('c')], false],
    [[plain('a'), of('repeating edit', 'old'), plain('c')], false],
    // An earlier write decides what a later resource finds, refuses or shows.
    [[of('symlink', 'a'), plain('a/below'), of('absent', 'link'), of('directory', 'link')], false],
    [[of('line', 'old'), of('block', 'old', { mode: 0o600 }), of('line', 'old'), of('ini', 'old')], false],
    [[of('json', 'a'), of('json', 'a', { content: 'one' }), of('line', 'a'), of('json', 'a', { content: '' })], false],
    [[plain('a'), of('directory', 'real', { mode: 0o600 }), plain('c'), edited('real/old')], false],
    [[edited('a', 'after chmod'), of('line', 'real/old'), plain('c')], false],
  ];
  let savedTrips = 0;
  await fc.assert(
    fc.property(
      fc.uniqueArray(entry, { minLength: 3, maxLength: 7, selector: ({ kind, name }) => `${kind} ${name}` }),
      fc.constantFrom(false, false, false, true),
      async (entries, hasPlan) => {
        const start = local.trips;
        const batched = await observe(local, dir, entries, hasPlan);
        const middle = local.trips;
        expect(batched).toEqual(await observe(withSequence(undefined), dir, entries, hasPlan));
        savedTrips += local.trips - middle - (middle - start);
      },
    ),
    { seed: 94, numRuns: 24, examples },
  );
  expect(savedTrips).toBeGreaterThan(0);
});

test('directories, files, links, removals and the edits of one file share a round trip', async () => {
  const dir = await tempDir();
  await prepare(dir);
  const entries = [
    of('directory', 'a'),
    plain('a/below'),
    of('line', 'old'),
    of('symlink', 'b'),
    of('block', 'old', { content: '' }),
    of('absent', 'real/old'),
    of('ini', 'old', { content: 'one' }),
    of('json', 'c'),
    { ...plain('same'), mode: 0o600 },
  ];
  const before = local.trips;
  const log = await ensure(
    local,
    entries.flatMap((each) => declare(dir, each)),
  );
  expect(log).toMatchObject(changedEvents(entries.length));
  expect(local.trips - before).toBe(2);
});

test.each<[string, Entry]>([
  ['a line', of('line', 'same')],
  ['another mode', { ...plain('same'), mode: 0o600 }],
])('a batch ends before %s that would undo an up-to-date file in it', async (_name, contradiction) => {
  const dir = await tempDir();
  await prepare(dir);
  const resources = [plain('a'), plain('same'), contradiction, plain('c')].flatMap((each) => declare(dir, each));
  const conflicts = createConflictTracker([], 'app', () => {}, { subscribe: () => {} });

  expect((await ensure(local, resources, { conflicts })).at(-1).message).toContain('[conflict]');
  const [found] = await local.run([sh`cd ${dir}; cat same; stat -c ' %a' same; ls a c`]);
  expect(found?.stdout.toString()).toBe('one 644\na\n');
});

test('an edit with the mask of a secret is not written in a batch', async () => {
  const dir = await tempDir();
  await prepare(dir);
  const password = secret('batch-writes-password');
  const leak = edit(`${dir}/old`, { name: 'leak', each: () => JSON.stringify(password) });
  expect((await ensure(local, [...newFiles(dir, 1), leak])).at(-1)).toMatchObject({ code: 'BadInput' });
  expect(listTree(dir)).toContain('./old:one');
});

const newFiles = (dir: string, length: number) =>
  Array.from({ length }, (_, i) => file(`${dir}/${i}`, { ...currentOwner, mode: 0o644, content: `${i}\n` }));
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
