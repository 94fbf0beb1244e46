import { spawn } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { asKonvergeError, badInput, interrupted } from '../../core/errors.ts';
import { composedSecret, reveal, type Secret } from '../../core/secret.ts';
import { encrypt, isAgeFile } from '../../secrets/age.ts';
import { createDecryptor } from '../../secrets/decryptor.ts';
import { withPrivateDirectory } from '../../secrets/private-directory.ts';
import { findRecipients } from '../../secrets/recipients.ts';
import { parseVarsText } from '../../secrets/vars-text.ts';
import { writeFileAtomically } from '../../secrets/write-file.ts';
import { parseArguments } from './arguments.ts';
import type { SecretsContext } from './context.ts';

/** An encrypted file through the operator's editor. Afterwards it holds what was written, if that is YAML, else what it held. */
export async function edit(args: readonly string[], context: SecretsContext): Promise<string> {
  const example = `${context.program} edit group_vars/all.yaml.age`;
  const { files, recipients: given } = parseArguments(args, { flags: ['recipient'], files: 1, example });
  const [file] = files;
  if (file === undefined) throw badInput('which file?', { fix: `type for example ${example}` });
  const recipients = await findRecipients(given, context.root);
  const before = await decrypted(file, context);
  const after = await withPrivateDirectory((folder, stopped) => {
    const draft = join(folder, basename(file).replace(/\.age$/, ''));
    writeFileSync(draft, reveal(before), { mode: 0o600, flag: 'wx' });
    return editUntilRight(draft, before, context, stopped);
  });
  if (after === undefined) return `${file}: nothing was changed\n`;
  writeFileAtomically(file, await encrypt(after, recipients), statSync(file).mode & 0o7777);
  return `${file}: changed and encrypted for ${recipients.length} ${recipients.length === 1 ? 'key' : 'keys'}\n`;
}

async function decrypted(file: string, { env, program }: SecretsContext): Promise<Secret<string>> {
  const bytes = readBytes(file, program);
  if (!isAgeFile(bytes)) {
    throw badInput(`${file} is not encrypted as a whole`, {
      fix: `edit it as it is; one value of it: ${program} encrypt --in ${file} --key a.b`,
    });
  }
  const opened = await createDecryptor(env)(bytes, 'file');
  if (opened.text !== undefined) return opened.text;
  throw badInput(`${file} ${opened.problem}`, { fix: opened.fix });
}

function readBytes(file: string, program: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    throw badInput(`${file} cannot be read`, {
      cause: error,
      fix: `a new one: ${program} encrypt group_vars/web.yaml`,
    });
  }
}

/** undefined = as it was. @throws BadInput when it is no YAML and nobody wants to go on */
async function editUntilRight(
  draft: string,
  before: Secret<string>,
  context: SecretsContext,
  stopped: AbortSignal,
): Promise<Secret<string> | undefined> {
  const fix = 'edit it again, and leave it as YAML';
  for (;;) {
    await openEditor(draft, context, stopped);
    const after = readFileSync(draft, 'utf8');
    if (after === reveal(before)) return undefined;
    try {
      parseVarsText(after, basename(draft));
      return composedSecret(after);
    } catch (thrown) {
      const { message } = asKonvergeError(thrown);
      if (context.ask === undefined) throw badInput(`${message}; nothing was changed`, { fix });
      context.say(message);
      const answer = reveal(await context.ask('Edit again? (Enter = yes, n = give up, nothing is changed) '));
      if (/^n/i.test(answer)) throw badInput(`${basename(draft)} was no YAML; nothing was changed`, { fix });
    }
  }
}

/** @throws BadInput when there is no such editor or it failed; Interrupted on a signal */
function openEditor(draft: string, { env }: SecretsContext, stopped: AbortSignal): Promise<void> {
  const editor = env['VISUAL'] || env['EDITOR'] || 'vi';
  // The editor may come with options (`code --wait`): the shell splits its words, as git and sudoedit do.
  const program = spawn('sh', ['-c', '$EDITOR "$1"', 'sh', draft], {
    stdio: 'inherit',
    env: { ...env, EDITOR: editor },
  });
  stopped.addEventListener('abort', () => program.kill('SIGTERM'));
  return new Promise((resolve, reject) => {
    program.on('error', (cause) => reject(badInput('sh cannot be started', { cause, fix: 'put it on your PATH' })));
    program.on('exit', (code) => {
      if (stopped.aborted) reject(interrupted('stopped on request; nothing was changed', { touched: false }));
      else if (code === 0) resolve();
      else {
        const fix = 'export EDITOR=… with an editor that waits, as vi, nano or `code --wait`';
        reject(badInput(`the editor '${editor}' failed (exit ${code}); nothing was changed`, { fix }));
      }
    });
  });
}
