import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, parse, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { asKonvergeError } from '../core/errors.ts';
import { createPainter, formatFailure, printable } from '../report/index.ts';
import { withPatientOptimizer } from './optimizer.ts';

/** What a program does with its arguments, `file` being its own path. What it returns is the exit code. */
export type Command = (args: readonly string[], file: string) => Promise<number>;

/**
 * Runs the command when the file of `meta` is the program; does nothing when that file is only imported. Sets the exit
 * code; what is thrown is printed as a failure, and is 3 for bad input, 130 for an interrupt and else 1.
 */
export async function runAsProgram(meta: ImportMeta, command: Command): Promise<void> {
  const file = findEntryFile(meta);
  if (file === undefined) return;
  // A reader that has gone (`2>&1 | head`), a terminal that was closed: no reason to end in the middle of a change.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  process.exitCode = await withPatientOptimizer(() => runForExitCode(command, process.argv.slice(2), file));
  // A role that was given up may have left a timer, or a connection of its own, that would keep the process alive.
  if (process.exitCode === 130) setTimeout(() => process.exit(), 2000).unref();
}

/** The path of the module when it is the program that was started; undefined when it is only imported. */
export function findEntryFile(meta: ImportMeta): string | undefined {
  const started = process.argv[1];
  // After `node --eval`, argv[1] is an argument and need not be a file.
  if (started === undefined || !existsSync(started)) return undefined;
  const file = fileURLToPath(meta.url);
  if (realpathSync(started) !== realpathSync(file)) return undefined;
  // Node resolves a linked package to its clone, where the playbook would find the clone's inventory.
  return started.includes('/node_modules/konverge/') ? started : file;
}

/** The top folder of the running konverge package, with links resolved. */
export const packageRoot = resolve(import.meta.dirname, '../..');

/** Whether the playbook came with a package. A linked konverge is outside node_modules, but runs its playbooks from dist/. */
const isShipped = (program: string): boolean =>
  program.includes('/node_modules/') || dirname(program) === join(packageRoot, 'dist/playbooks');

/** The command that starts the program from the current folder. */
export function formatInvocation(program: string): string {
  const { name } = parse(program);
  const isFoundByName = isShipped(program) || program === resolve('playbooks', `${name}.ts`);
  return isFoundByName ? `npx konverge ${name}` : `npx tsx ${relative(process.cwd(), program)}`;
}

/** Where what belongs to a program is looked for: beside it and above. One that came in a package has nothing of its own. */
export const projectSearchRoot = (program: string): string => (isShipped(program) ? process.cwd() : dirname(program));

/** The command with its failures printed. */
export async function runForExitCode(command: Command, args: readonly string[], file: string): Promise<number> {
  try {
    return await command(args, file);
  } catch (error) {
    const known = asKonvergeError(error);
    process.stderr.write(
      `${formatFailure(known, { verbose: isVerbose(args), paint: createPainter(process.stderr) })}\n`,
    );
    return known.code === 'Interrupted' ? 130 : known.code === 'BadInput' ? 3 : 1;
  }
}

/** For a command that is done with printing; the text has no colours. */
export function print(text: string): number {
  process.stdout.write(`${printable(text).trimEnd()}\n`);
  return 0;
}

// Looked for by hand: the flags themselves may be what is wrong.
function isVerbose(args: readonly string[]): boolean {
  const end = args.indexOf('--');
  const own = end < 0 ? args : args.slice(0, end);
  return own.includes('--verbose') || own.includes('-v');
}
