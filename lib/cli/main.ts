// The command line of a playbook: its flags, the terminal, signals and the exit code.

import { dirname, parse } from 'node:path';
import { asKonvergeError } from '../core/errors.ts';
import { resetProcessRun } from '../core/run.ts';
import { createView, type OutputStream } from '../report/index.ts';
import { type AnyPlaybook, asPlaybookWithFlags } from './custom-flags.ts';
import { execute, isListing } from './execute.ts';
import { type Flags, parseFlags } from './flags.ts';
import { type Frontend, reportEarlyEnd } from './frontend.ts';
import { formatPlaybookHelp } from './help.ts';
import { type Hooks, noHooks } from './hooks.ts';
import { type Command, formatInvocation, isPackaged, print, runAsProgram } from './program.ts';
import { stopOnSignals } from './signals.ts';

/** Runs the playbook and sets the exit code if `meta` belongs to the entry file. Does nothing if the file is imported. */
export function main<G extends string, V>(
  meta: ImportMeta,
  book: AnyPlaybook<G, V>,
  hooks: Hooks = noHooks,
): Promise<void> {
  return runAsProgram(meta, playbookCommand(book, hooks));
}

/** Creates the command that runs a playbook. */
export const playbookCommand =
  <G extends string, V>(source: AnyPlaybook<G, V>, hooks: Hooks = noHooks): Command =>
  async (args, program) => {
    const definition = asPlaybookWithFlags(source);
    let flags: Flags;
    try {
      flags = parseFlags(args, definition.specs);
    } catch (error) {
      if (args.includes('--json'))
        await reportEarlyEnd(createView({ ...parseFlags(['--json']), stdout: process.stdout }), asKonvergeError(error));
      throw error;
    }
    const helpOptions = { command: formatInvocation(program), description: source.description };
    if (flags.help) return print(formatPlaybookHelp(parse(program).name, definition.specs, helpOptions));
    const reserved = flags.json && !isListing(flags) ? reserveStdout() : undefined;
    const frontend = createTerminalFrontend(flags, reserved?.stream ?? process.stdout);
    // A built-in playbook belongs to the project of its inventory, wherever it is started.
    const project = isPackaged(program) ? undefined : dirname(program);
    try {
      return await execute({ definition, flags, program, project, hooks, frontend });
    } finally {
      reserved?.release();
      resetProcessRun();
    }
  };

const createTerminalFrontend = (flags: Flags, stdout: OutputStream): Frontend => ({
  // The live view would overwrite the prompt of `--step`.
  createView: () => createView({ ...flags, plain: flags.plain || flags.step, stdout }),
  print,
  stopSource: stopOnSignals,
  terminal: () => (process.stdin.isTTY && !flags.json ? { input: process.stdin, output: process.stderr } : undefined),
});

/** Sends all other output, such as a role's `console.log`, to stderr. Only the returned stream writes to stdout. */
function reserveStdout(): { readonly stream: OutputStream; readonly release: () => void } {
  const { stdout, stderr } = process;
  const write = stdout.write.bind(stdout);
  stdout.write = stderr.write.bind(stderr);
  return {
    stream: { write, on: stdout.on.bind(stdout), off: stdout.off.bind(stdout) },
    release: () => {
      stdout.write = write;
    },
  };
}
