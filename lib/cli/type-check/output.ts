import { z } from 'zod';

export const compilerError = z.object({
  /** An absolute path. An error of the whole program has none. */
  file: z.string().optional(),
  /** As `LINE:COLUMN`. */
  position: z.string().optional(),
  code: z.string(),
  /** Further lines explain the first one. */
  message: z.string(),
});
export type CompilerError = z.output<typeof compilerError>;

export interface CompilerOutput {
  readonly errors: readonly CompilerError[];
  /** The source files that the compiler has read. */
  readonly files: readonly string[];
}

const errorPattern = /^(?:(.+?)\((\d+),(\d+)\): )?error (TS\d+): (.*(?:\n .*)*)/gm;

/** Parses the output of `tsc --pretty false --listFiles`, which has run in `/`. */
export function parseCompilerOutput(text: string): CompilerOutput {
  const errors = [...text.matchAll(errorPattern)].map(([, file, line, column, code = '', message = '']) => ({
    ...(file !== undefined && { file: `/${file}`, position: `${line}:${column}` }),
    code,
    message,
  }));
  return { errors, files: text.split('\n').filter((line) => line.startsWith('/')) };
}
