/** What a test file needs, from least to most. test/README.md describes each tier. */
export const tiers = ['unit', 'sandbox', 'servers', 'lab'] as const;
export type Tier = (typeof tiers)[number];

/** Reads the tier from the name: `x.sandbox.test.ts` is a sandbox test, and `x.test.ts` a unit test. */
export const tierOf = (file: string): Tier => tiers.find((tier) => file.endsWith(`.${tier}.test.ts`)) ?? 'unit';

/** The folders in test/ that `npm run check` leaves out: they have suites of their own. */
export const separateFolders: readonly string[] = ['bench', 'e2e', 'faults', 'lab'].map((folder) => `test/${folder}/`);

/**
 * The long files that `npm test` runs while the lab's tests wait. Such a file runs konverge only in child processes, so it
 * adds nothing to the coverage. It must tolerate a slow CPU.
 *
 * They run in this order. The last one starts several processes at once, so it can use all cores once the lab has ended.
 */
export const backgroundFiles: readonly string[] = [
  'test/entries/clone.sandbox.test.ts',
  'test/compat/behavior/behavior.sandbox.test.ts',
  'test/compat/formats/runs.sandbox.test.ts',
  'test/compat/manual/manual.servers.test.ts',
  'test/docs/inventory.sandbox.test.ts',
  'test/docs/playbooks.sandbox.test.ts',
  'test/docs/register.sandbox.test.ts',
  'test/compat/host-state/host-state.servers.test.ts',
  'test/package/package.servers.test.ts',
];

/** Whether `npm run check` runs this file, given relative to the repository. */
export const isCheckedTest = (file: string): boolean =>
  /^test\/.*\.test\.ts$/.test(file) &&
  tierOf(file) !== 'lab' &&
  !separateFolders.some((folder) => file.startsWith(folder));
