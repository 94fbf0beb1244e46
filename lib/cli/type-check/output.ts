export interface CompilerError {
  /** An absolute path. An error of the whole program has none. */
  readonly file?: string;
  /** As `LINE:COLUMN`. */
  readonly position?: string;
  readonly code: string;
  /** Further lines explain the first one. */
  readonly message: string;
}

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
