import { readdirSync, rmSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { symlink } from '../../../../lib/index.ts';
import { bookOf, createMachine, createProject, failure, role } from './project.ts';

const books = ['site', 'deploy'] as const;
const roles = ['one', 'two'] as const;
const place = fc.record({ book: fc.constantFrom(...books), role: fc.constantFrom(...roles) });
const edit = fc.record({
  action: fc.constantFrom('add', 'add', 'drop', 'rename', 'move', 'copy', 'delete by hand'),
  index: fc.nat(20),
  place,
});
const round = fc.record({
  edits: fc.array(edit, { minLength: 2, maxLength: 4 }),
  mode: fc.constantFrom('complete', 'complete', 'tags', 'failure', 'abort'),
  place,
});

test('after random edits and runs, a complete run names what is on the host minus what is declared', async () => {
  let named = 0;
  const property = fc.property(fc.array(round, { minLength: 5, maxLength: 5 }), async (rounds) => {
    const [{ file, path }, run] = [await createMachine(), await createProject()];
    const declared: { id: number; book: string; role: string }[] = [];
    let count = 0;
    const toResource = ({ id }: { id: number }) => (id % 2 === 0 ? file(`${id}`) : symlink(path(`${id}`), 'target'));
    const build = (book: string, failing?: string) => {
      const resourcesOf = (name: string) =>
        declared.filter((item) => item.book === book && item.role === name).map(toResource);
      return bookOf(
        roles.map((name) =>
          role(name, resourcesOf(name).slice(0, 1), name === failing && failure(), resourcesOf(name).slice(1)),
        ),
        book,
      );
    };
    async function runCompletely() {
      // A host learns of a move between playbooks when both have run.
      await run(build('deploy'));
      const results = [await run(build('site')), await run(build('deploy'), { check: true })];
      expect(results.map(({ ok }) => ok)).toEqual([true, true]);
      const left = readdirSync(path('.')).filter((name) => !declared.some(({ id }) => `${id}` === name));
      expect(new Set(results.flatMap(({ names }) => names))).toEqual(new Set(left));
      named += left.length;
    }
    for (const { edits, mode, place: target } of rounds) {
      for (const { action, index, place: to } of edits) {
        const item = declared[index % declared.length];
        if (action === 'add' || item === undefined) declared.push({ id: count++, ...to });
        else if (action === 'drop') declared.splice(declared.indexOf(item), 1);
        else if (action === 'rename') item.id = count++;
        else if (action === 'move') Object.assign(item, to);
        else if (action === 'copy') declared.push({ ...item, ...to });
        else rmSync(path(`${index % count}`), { force: true });
      }
      const stop = new AbortController();
      const partly = {
        tags: () => run(build(target.book), { tags: [target.role] }),
        failure: () => run(build(target.book, target.role)),
        abort: () =>
          run(build(target.book), {
            signal: stop.signal,
            onEvent: ({ type }) => {
              if (type === 'role-end') stop.abort();
            },
          }),
      };
      if (mode === 'complete') {
        await runCompletely();
        continue;
      }
      expect((await partly[mode]()).names).toEqual([]);
    }
    await runCompletely();
  });
  const numRuns = Math.ceil(Number(process.env['KONVERGE_RUNS'] ?? 100) / 25);
  await fc.assert(property, { seed: 92, numRuns, endOnFailure: true });
  expect(named).toBeGreaterThan(5);
});
