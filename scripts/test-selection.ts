import { dirname } from 'node:path';
import { tierOf } from './test-tiers.ts';

/** A test file and the files that it imports directly. All paths are relative to the repository. */
export interface TestFile {
  readonly path: string;
  readonly imports: readonly string[];
}

/** `a/b/c.ts` is in `a/b` and in `a`. */
const foldersOf = (file: string): readonly string[] =>
  dirname(file) === '.' ? [] : [dirname(file), ...foldersOf(dirname(file))];

/**
 * Whether a test is in the area of a changed file: it is in the folder that mirrors the file or one of its folders, or
 * it imports the file or the `index.ts` of such a folder. Indirect imports do not count, because nearly every test
 * reaches the whole library through `lib/index.ts`.
 */
function isInArea(changed: string, { path, imports }: TestFile): boolean {
  if (imports.includes(changed)) return true;
  if (changed.startsWith('test/')) return false;
  return [changed.replace(/\.ts$/, ''), ...foldersOf(changed)].some(
    (folder) => dirname(path) === `test/${folder}` || (folder !== 'lib' && imports.includes(`${folder}/index.ts`)),
  );
}

/** A changed snapshot counts as a change of its test. */
const testOfSnapshot = (file: string): string => file.replace(/\/__snapshots__(\/.+)\.snap$/, '$1');

/**
 * Selects what `check:quick` runs beside the unit tests: the sandbox tests in the areas of the changed files, and each
 * changed test, also if it needs servers.
 */
export function selectTests(changed: readonly string[], tests: readonly TestFile[]): readonly string[] {
  const files = changed.map(testOfSnapshot);
  return tests
    .filter((test) => {
      const tier = tierOf(test.path);
      if (tier === 'servers') return files.includes(test.path);
      return tier === 'sandbox' && files.some((file) => file === test.path || isInArea(file, test));
    })
    .map(({ path }) => path);
}
