import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { asKonvergeError } from '../../core/errors.ts';
import { composedSecret } from '../../core/secret.ts';
import { createPainter, formatFailure, printToStderr } from '../../report/index.ts';
import { hasTerminal, promptSecret } from '../../secrets/index.ts';
import { findEntryFile, formatInvocation, projectSearchRoot } from '../program.ts';

/** The command of encrypted vars, when its file is the program. Sets the exit code. */
export async function secretsMain(meta: ImportMeta): Promise<void> {
  const file = findEntryFile(meta);
  if (file === undefined) return;
  try {
    // Everything else of this module is loaded by every playbook; this is not.
    const { runSecrets } = await import('./run.ts');
    const printed = await runSecrets(process.argv.slice(2), {
      root: rootAbove(file),
      env: process.env,
      program: formatInvocation(file),
      say: printToStderr,
      ask: hasTerminal() ? promptSecret : undefined,
      input: async () => composedSecret(await text(process.stdin)),
    });
    process.stdout.write(printed);
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    process.stderr.write(`${formatFailure(error, { paint: createPainter(process.stderr) })}\n`);
    process.exitCode = error.code === 'BadInput' ? 3 : error.code === 'Interrupted' ? 130 : 1;
  }
}

/** The nearest folder with a package.json; where there is none, the file's own. */
function rootAbove(file: string): string {
  for (let folder = projectSearchRoot(file); folder !== dirname(folder); folder = dirname(folder)) {
    if (existsSync(join(folder, 'package.json'))) return folder;
  }
  return projectSearchRoot(file);
}
