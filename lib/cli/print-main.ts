import { badInput } from '../core/errors.ts';
import { parseArguments } from './arguments.ts';
import { formatInvocation, print, runAsProgram } from './program.ts';

/** Prints `text()` when the file of `meta` is the program; does nothing when it is imported. Its only flag is `--help`. */
export const printMain = (meta: ImportMeta, description: string, text: () => string): Promise<void> =>
  runAsProgram(meta, async (args, file) => {
    const { values, positionals } = parseArguments(args, { help: { type: 'boolean', short: 'h' } });
    if (values.help === true) return print(`Usage: ${formatInvocation(file)}\n\n${description}`);
    if (positionals.length === 0) return print(text());
    throw badInput(`unexpected argument '${positionals[0]}'`, {
      fix: `run ${formatInvocation(file)} without arguments`,
    });
  });
