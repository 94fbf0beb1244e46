import { availableParallelism, homedir } from 'node:os';
import pLimit from 'p-limit';
import { yieldToEventLoop } from '../core/async.ts';
import { errorMessage } from '../core/errors.ts';
import { sh } from '../script/sh.ts';
import { type LocalChannel, spawnLocalProgram } from './local-transport.ts';
import { createShell, type Shell } from './shell/shell.ts';

export interface ProgramResult {
  /** Null if the command could not be started or its shell exited. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

// Hundreds of hosts each need a command. More than one for each core only adds contention, and a helper shell to start.
const limit = pLimit(availableParallelism() > 2 ? 4 : 2);

const maxOutput = 4 * 1024 * 1024;

/** Idle shells are reused and do not keep this process alive. */
const idleShells: { readonly shell: Shell; readonly channel: LocalChannel }[] = [];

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
      // The helper may be older than the current values of PATH and of HOME, where ssh looks for its configuration.
      const path = process.env['PATH'] ?? '/usr/bin:/bin';
      const script = sh`LC_ALL=C HOME=${homedir()} PATH=${path}; export LC_ALL HOME PATH; exec ${argv}`;
      const [result] = await helper.shell.run({ scripts: [script.text] });
      if (result === undefined) throw new Error('the shell returned no result');
      return { code: result.code, stdout: result.stdout.toString(), stderr: result.stderr.toString() };
    } catch (error) {
      return { code: null, stdout: '', stderr: errorMessage(error) };
    } finally {
      helper.channel.setRef(false);
      if (helper.shell.alive) idleShells.push(helper);
    }
  });
}

function startHelperShell() {
  const channel = spawnLocalProgram(['/bin/sh']);
  return { channel, shell: createShell(channel, { id: 'local', maxOutput }) };
}
