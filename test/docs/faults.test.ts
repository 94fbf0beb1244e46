import { expect, it } from 'vitest';
import { faultIds, noteIds } from '../architecture/faults/ids.ts';
import { page } from './pages.ts';

/** Returns the ids in the first column of the tables below this heading. */
function listedIds(heading: string): ReadonlySet<string> {
  const sections = page('reference/faults.md').split(/^## /m);
  const cells = sections.find((section) => section.startsWith(`${heading}\n`))?.match(/^\| `[^|]*/gm) ?? [];
  return new Set(cells.flatMap((cell) => cell.match(/[\w-]+/g) ?? []));
}

it('the manual lists every fault of the source, and no others', () => {
  expect(listedIds('Faults')).toEqual(faultIds);
});

it('the manual lists every note of the source, and no others', () => {
  // `compareReaders` builds this note with `fault`.
  expect(listedIds('Notes')).toEqual(noteIds.union(new Set(['secret-readers'])));
});
