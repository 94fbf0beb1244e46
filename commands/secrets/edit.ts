import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { asKonvergeError, badInput, interrupted } from '../../lib/core/errors.ts';
import { composedSecret, reveal, type Secret } from '../../lib/core/secret.ts';
import { encrypt, isAgeFile } from '../../lib/secrets/age.ts';
import { createDecryptor } from '../../lib/secrets/decryptor.ts';
import { hasSharedMemory, withPrivateDirectory } from '../../lib/secrets/private-directory.ts';
import { parseVarsText } from '../../lib/secrets/vars-text.ts';
import { writeFileAtomically } from '../../lib/secrets/write-file.ts';
import { decodeVarsFile, parseSubcommand, readFileArgument, type SecretsContext } from './arguments.ts';
import { refuseLinkToOtherReaders } from './list-checks.ts';
import { describeNewReaders, findFormerReaders, findReaders } from './readers.ts';

/** Opens an encrypted file in the user's editor, and saves the result only if it is valid YAML. */
export async function edit(args: readonly string[], context: SecretsContext): Promise<string> {
  const example = `${context.program} edit group_vars/all.yaml.age`;
  const { path: file, recipients: requested } = parseSubcommand(args, ['recipient'], example);
  if (file === undefined) throw badInput('missing file name', { fix: `run, for example, ${example}` });

  const readers = await findReaders(requested, context, file);
  refuseLinkToOtherReaders(file, readers.list, context);
  const before = await decryptFile(file, context);
  const added = describeNewReaders(await findFormerReaders(readFileSync(file), context), readers);

  const after = await withPrivateDirectory((folder, signal) => {
    const draft = join(folder, basename(file).replace(/\.age$/, ''));
    if (!hasSharedMemory())
      context.log(`This system has no /dev/shm, so the plain text is on disk in ${folder} until the editor closes.`);
    writeFileSync(draft, reveal(before), { mode: 0o600, flag: 'wx' });
    return editUntilValid(draft, before, context, signal);
  });
  if (after === undefined) return `${file}: nothing was changed\n`;

  await writeFileAtomically(file, await encrypt(after, readers.keys));
  if (added !== undefined) context.log(`${file}: ${added}`);
  return `${file}: saved and encrypted for ${readers.description}\n`;
}

async function decryptFile(file: string, { env, program }: SecretsContext): Promise<Secret<string>> {
  const fix = `check the path, or create an encrypted file with ${program} encrypt group_vars/web.yaml`;
  const bytes = readFileArgument(file, fix);
  if (!isAgeFile(bytes)) {
    throw badInput(`${file} is not an encrypted file`, {
      fix: `edit it directly, or encrypt a single value with ${program} encrypt --in ${file} --key a.b`,
    });
  }
  const result = await createDecryptor(env)(bytes, 'file', file);
  if (result.text !== undefined) return result.text;
  throw badInput(`${file} ${result.problem}`, { fix: result.fix });
}

/** Returns the edited text, or undefined if it is unchanged. @throws BadInput if it is invalid and the user gives up */
async function editUntilValid(
  draft: string,
  before: Secret<string>,
  context: SecretsContext,
  signal: AbortSignal,
): Promise<Secret<string> | undefined> {
  const fix = 'edit the file again and save valid YAML';
  for (;;) {
    await openEditor(draft, context, signal);
    try {
      const after = decodeVarsFile(readFileSync(draft), basename(draft));
      if (after === reveal(before)) return undefined;
      parseVarsText(after, basename(draft));
      return composedSecret(after);
    } catch (error) {
      const { message } = asKonvergeError(error);
      if (context.ask === undefined) throw badInput(`${message}; nothing was changed`, { fix });
      context.log(message);
      const answer = reveal(await context.ask('Edit again? (Enter to edit, n to discard the changes) '));
      if (/^n/i.test(answer)) throw badInput(`${basename(draft)} is not valid YAML; nothing was changed`, { fix });
    }
  }
}

/** @throws BadInput if the editor is missing or fails; Interrupted on a signal */
function openEditor(draft: string, { env }: SecretsContext, signal: AbortSignal): Promise<void> {
  const editor = env['VISUAL'] || env['EDITOR'] || 'vi';
  // The editor may include options (`code --wait`), so the shell splits it into words, as in git and sudoedit.
  const child = spawn('sh', ['-c', '$EDITOR "$1"', 'sh', draft], {
    stdio: 'inherit',
    env: { ...env, EDITOR: editor },
  });
  signal.addEventListener('abort', () => child.kill('SIGTERM'));
  return new Promise((resolve, reject) => {
    child.on('error', (cause) => reject(badInput('cannot start sh', { cause, fix: 'add sh to PATH' })));
    child.on('exit', (code) => {
      if (signal.aborted) reject(interrupted('interrupted; nothing was changed', { touched: false }));
      else if (code === 0) resolve();
      else {
        const fix = 'set EDITOR to an editor that waits until the file is closed, such as vi, nano or `code --wait`';
        reject(badInput(`the editor '${editor}' failed (exit ${code}); nothing was changed`, { fix }));
      }
    });
  });
}
