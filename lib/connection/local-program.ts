import pLimit from 'p-limit';
import { yieldToEventLoop } from '../core/event-loop.ts';
import type { CommandResult } from '../resources/contract.ts';
import { sh } from '../script/sh.ts';
import { type LocalChannel, spawnLocalShell } from './local-transport.ts';
import { createShell, type Shell } from './shell/shell.ts';

export interface ProgramResult {
  /** Null if the command could not be started or its shell exited. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

// Hundreds of hosts each need a command; running more than a few at once only adds contention.
const limit = pLimit(4);

const maxOutput = 4 * 1024 * 1024;

interface HelperShell {
  readonly shell: Shell;
  readonly channel: LocalChannel;
}

/** Idle shells are reused and do not keep this process alive. */
const idleShells: HelperShell[] = [];

/**
 * Runs an OpenSSH tool on the controller, in the C locale and without a terminal. Never rejects. A helper shell starts
 * the tool, because forking a process as large as this one blocks the event loop for milliseconds, or for tenths of a
 * second on a busy machine.
 */
export function runProgram(argv: readonly string[]): Promise<ProgramResult> {
  return limit(async () => {
    await yieldToEventLoop();
    const helper = idleShells.pop() ?? startHelperShell();
    helper.channel.setRef(true);
    try {
      const [result] = await helper.shell.run({ scripts: [sh`LC_ALL=C; export LC_ALL; exec ${argv}`.text] });
      return result === undefined
        ? failedResult('the shell returned no result')
        : { ...decodeOutput(result), code: result.code };
    } catch (error) {
      return failedResult(error instanceof Error ? error.message : String(error));
    } finally {
      helper.channel.setRef(false);
      if (helper.shell.alive) idleShells.push(helper);
    }
  });
}

function startHelperShell(): HelperShell {
  const channel = spawnLocalShell();
  return { channel, shell: createShell(channel, { id: 'local', uid: process.getuid?.() ?? 0, maxOutput }) };
}

const decodeOutput = ({ stdout, stderr }: CommandResult) => ({
  stdout: stdout.toString('utf8'),
  stderr: stderr.toString('utf8'),
});

const failedResult = (stderr: string): ProgramResult => ({ code: null, stdout: '', stderr });
