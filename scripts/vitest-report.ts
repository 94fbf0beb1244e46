import { relative } from 'node:path';
import { z } from 'zod';

export const fileTimes = z.array(z.object({ file: z.string(), ms: z.number() }));
export type FileTime = z.infer<typeof fileTimes>[number];

export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  /** Lines for the summary, because the output before it can be thousands of lines long. */
  readonly failures: readonly string[];
  readonly skipped: readonly string[];
  readonly files?: readonly FileTime[];
}

export const vitestReport = z.object({
  testResults: z.array(
    z.object({
      name: z.string(),
      status: z.string(),
      message: z.string(),
      assertionResults: z.array(
        z.object({ fullName: z.string(), status: z.string(), failureMessages: z.array(z.string()).nullish() }),
      ),
    }),
  ),
});

const firstLines = 6;
/** The output of a failed command has its cause near the end. */
const lastLines = 30;

/** Returns the start and the end of an error, indented and without its stack trace. */
function excerpt(error: string): readonly string[] {
  const lines = error.split('\n').filter((line) => line.trim() !== '' && !/^\s+at /.test(line));
  const omitted = lines.length - firstLines - lastLines;
  const shown = omitted > 1 ? lines.toSpliced(firstLines, omitted, `[${omitted} more lines]`) : lines;
  return shown.map((line) => `    ${line.slice(0, 300)}`);
}

export function outcomeOf({ testResults }: z.infer<typeof vitestReport>): Outcome {
  const files = testResults.map((file) => ({ ...file, name: relative('.', file.name) }));
  const tests = (wanted: (status: string) => boolean): readonly string[] =>
    files.flatMap(({ name, assertionResults }) =>
      assertionResults
        .filter(({ status }) => wanted(status))
        .map(({ fullName, failureMessages }) =>
          [`${name}: ${fullName}`, ...excerpt(failureMessages?.[0] ?? '')].join('\n'),
        ),
    );
  // A file that does not load, or whose hook throws, has no failed test of its own.
  const brokenFiles = files
    .filter((file) => file.status === 'failed' && file.assertionResults.every(({ status }) => status !== 'failed'))
    .map(({ name, message }) => `${name}: ${message || 'a hook failed'}`);
  const failures = [...brokenFiles, ...tests((status) => status === 'failed')];
  return {
    passed: tests((status) => status === 'passed').length,
    failed: failures.length,
    failures,
    skipped: tests((status) => status !== 'passed' && status !== 'failed'),
  };
}
