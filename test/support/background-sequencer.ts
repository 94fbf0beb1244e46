import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { backgroundFiles } from '../../scripts/test-tiers.ts';

const position = ({ moduleId }: TestSpecification): number =>
  backgroundFiles.findIndex((file) => moduleId.endsWith(file));

/** Runs files in the order of `backgroundFiles`. */
export class BackgroundSequencer extends BaseSequencer {
  override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return Promise.resolve(files.toSorted((a, b) => position(a) - position(b)));
  }
}
