import { vi } from 'vitest';
import { type Command, runForExitCode } from '../../lib/cli/program.ts';

export interface CommandOutput {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Runs a command in `folder` inside this process, which saves the start-up time. Calls must not overlap, because they
 * share the working directory and the output streams.
 */
export async function runInProcess(
  command: Command,
  { folder, file, args }: { readonly folder: string; readonly file: string; readonly args: readonly string[] },
): Promise<CommandOutput> {
  const output = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((stream) =>
    vi.spyOn(process[stream], 'write').mockImplementation((chunk, ...rest) => {
      output[stream] += String(chunk);
      for (const callback of rest) if (typeof callback === 'function') callback();
      return true;
    }),
  );
  // The terminal that runs vitest may have colours enabled.
  vi.stubEnv('NO_COLOR', '1');
  const previousCwd = process.cwd();
  process.chdir(folder);
  try {
    return { code: await runForExitCode(command, args, file), ...output };
  } finally {
    process.chdir(previousCwd);
    for (const spy of spies) spy.mockRestore();
  }
}
