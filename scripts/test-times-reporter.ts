import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Reporter, TestModule } from 'vitest/node';
import type { FileTime } from './vitest-report.ts';

/** Writes each file's time to the file that KONVERGE_TEST_TIMES names. The times of vitest's JSON report leave out imports and hooks. */
// oxlint-disable-next-line import/no-default-export -- vitest loads a reporter by its default export
export default class TimesReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const times = modules.map((module): FileTime => {
      const { collectDuration, duration } = module.diagnostic();
      return { file: relative('.', module.moduleId), ms: collectDuration + duration };
    });
    const file = process.env['KONVERGE_TEST_TIMES'];
    if (file !== undefined) writeFileSync(file, JSON.stringify(times));
  }
}
