import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Files in the order of their names. vitest's own order begins with those that took longest, failed, or are largest. */
export class InOrder extends BaseSequencer {
  override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return Promise.resolve(files.toSorted((a, b) => (a.moduleId < b.moduleId ? -1 : 1)));
  }
}
