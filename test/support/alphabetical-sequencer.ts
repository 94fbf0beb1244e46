import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Runs files in alphabetical order. By default, vitest starts with the failed, slowest or largest files. */
export class AlphabeticalSequencer extends BaseSequencer {
  override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return Promise.resolve(files.toSorted((a, b) => (a.moduleId < b.moduleId ? -1 : 1)));
  }
}
