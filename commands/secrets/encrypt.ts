import { existsSync, lstatSync, realpathSync, rmSync } from 'node:fs';
import { badInput } from '../../lib/core/errors.ts';
import { composedSecret, reveal, type Secret, secret } from '../../lib/core/secret.ts';
import { encrypt, isAgeFile } from '../../lib/secrets/age.ts';
import { createDecryptor } from '../../lib/secrets/decryptor.ts';
import { displayPath } from '../../lib/secrets/recipients-location.ts';
import { indentLines, parseVarsText } from '../../lib/secrets/vars-text.ts';
import { writeFileAtomically } from '../../lib/secrets/write-file.ts';
import { type Arguments, decodeVarsFile, parseKey, parseSubcommand, type SecretsContext } from './arguments.ts';
import { findReaders } from './readers.ts';
import { announceReaders, readVarsBytes, readVarsFile, writeAgeValue } from './vars-file.ts';

/** Encrypts a value (printed, or written to a vars file) or a whole file. Returns the text for stdout. */
export async function encryptCommand(args: readonly string[], context: SecretsContext): Promise<string> {
  const example = `${context.program} encrypt --in group_vars/control-plane.yaml --key keepalived.authPass`;
  const options = parseSubcommand(args, ['recipient', 'in', 'key'], example);
  validateArguments(options, example);

  if (options.path !== undefined) {
    const recipients = await announceReaders(options.recipients, context, `${options.path}.age`);
    return encryptFile(options.path, recipients, context);
  }
  if (options.in === undefined || options.key === undefined) return encryptToStdout(options.recipients, context);

  const recipients = await announceReaders(options.recipients, context, options.in);
  const vars = readVarsFile(options.in, context);
  const path = parseKey(options.key);
  await writeAgeValue(vars, path, recipients, () => readValue(context));
  return `${vars.file}: ${path.join('.')} is encrypted\n`;
}

function validateArguments(options: Arguments, example: string): void {
  const fix = `run, for example, ${example}`;
  if (options.path !== undefined && (options.in !== undefined || options.key !== undefined)) {
    throw badInput(`a file argument (${options.path}) cannot be combined with --in or --key`, { fix });
  }
  if ((options.in === undefined) !== (options.key === undefined)) {
    throw badInput(options.key === undefined ? '--in requires --key' : '--key requires --in', { fix });
  }
}

async function encryptToStdout(requested: readonly string[], context: SecretsContext): Promise<string> {
  const readers = await findReaders(requested, context);
  if (readers.list !== undefined)
    context.log(`Encrypting for ${readers.description}. For a file that has another list, use --in FILE --key PATH.`);

  const armored = await encrypt(await readValue(context), readers.keys);
  return `!age |\n${indentLines(armored, 2)}\n`;
}

async function encryptFile(file: string, recipients: readonly string[], context: SecretsContext): Promise<string> {
  const bytes = readVarsBytes(file);
  if (isAgeFile(bytes)) throw badInput(`${file} is already encrypted`, { fix: `run ${context.program} edit ${file}` });
  const target = `${file}.age`;
  if (existsSync(target)) {
    throw badInput(`${target} already exists`, { fix: `run ${context.program} edit ${target}` });
  }
  const text = decodeVarsFile(bytes, file);
  parseVarsText(text, file);
  await writeFileAtomically(target, await encrypt(composedSecret(text), recipients), file);
  context.log(`Wrote ${target}. ${await removePlainFile(file, target, context)}`);
  context.log('If it was ever committed or copied, rotate its secrets, because they remain in the history.');
  return '';
}

/** Deletes `file` only if the user can get its current text back from `encrypted`. Returns what has happened. */
async function removePlainFile(file: string, encrypted: string, { env }: SecretsContext): Promise<string> {
  const { text } = await createDecryptor(env)(readVarsBytes(encrypted), 'file');
  const advice = `Delete the unencrypted ${file} before you commit`;
  if (text === undefined) return `You cannot decrypt it, so let one of its readers check it. ${advice}.`;
  if (reveal(text) !== decodeVarsFile(readVarsBytes(file), file))
    return `It differs from ${file}. Delete it, and encrypt that again.`;

  // Others may read the target of a link.
  const linked = lstatSync(file).isSymbolicLink() ? displayPath(realpathSync(file)) : undefined;
  rmSync(file);
  return linked === undefined ? `Deleted ${file}.` : `Deleted the link ${file}, but ${linked} is still unencrypted.`;
}

/** Prompts for the value twice, or reads standard input. A single line loses its trailing newline. */
async function readValue({ ask, input }: SecretsContext): Promise<Secret<string>> {
  if (ask === undefined) {
    const text = reveal(await input());
    const value = /^[^\n]*\n$/.test(text) ? text.replace(/\r?\n$/, '') : text;
    if (value === '') throw badInput('standard input is empty', { fix: 'pipe the value in, or run it in a terminal' });
    return secret(value);
  }
  const value = await ask('Value (not shown): ');
  if (reveal(value) === '') throw badInput('no value was entered; nothing was encrypted', { fix: 'run it again' });
  if (reveal(value) === reveal(await ask('Repeat the value: '))) return value;
  throw badInput('the values do not match; nothing was encrypted', { fix: 'run it again' });
}
