import { vi } from 'vitest';
import { type Command, runForExitCode } from '../../lib/cli/program.ts';

export interface CommandOutput {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * The command as its program would run it in `folder`, but in this process: no second is spent on starting it. One at a
 * time, as a process has one working folder and one output.
 */
export async function runInProcess(
  command: Command,
  { folder, file, args }: { readonly folder: string; readonly file: string; readonly args: readonly string[] },
): Promise<CommandOutput> {
  const said = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((stream) =>
    vi.spyOn(process[stream], 'write').mockImplementation((chunk, ...more) => {
      said[stream] += String(chunk);
      for (const each of more) if (typeof each === 'function') each();
      return true;
    }),
  );
  // Colours are asked for in the terminal of whoever runs the tests, for vitest.
  vi.stubEnv('NO_COLOR', '1');
  const before = process.cwd();
  process.chdir(folder);
  try {
    return { code: await runForExitCode(command, args, file), ...said };
  } finally {
    process.chdir(before);
    for (const spy of spies) spy.mockRestore();
  }
}
