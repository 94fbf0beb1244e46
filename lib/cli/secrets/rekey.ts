import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { badInput } from '../../core/errors.ts';
import { composedSecret, reveal, type Secret } from '../../core/secret.ts';
import { formatCount } from '../../report/format.ts';
import { encrypt, isAgeFile } from '../../secrets/age.ts';
import { createDecryptor, type Decryptor, type DecryptResult } from '../../secrets/decryptor.ts';
import { findRecipients } from '../../secrets/recipients.ts';
import { findAgeValues, replaceAgeValues } from '../../secrets/vars-text.ts';
import { writeFileAtomically } from '../../secrets/write-file.ts';
import { parseSubcommand, type SecretsContext } from './arguments.ts';

interface RekeyedFile {
  readonly file: string;
  readonly content: string;
  /** The number of encrypted values. An encrypted file counts as one. */
  readonly values: number;
}

/** Re-encrypts all values and files in a directory for the current recipients. Writes nothing if any decryption fails. */
export async function rekey(args: readonly string[], context: SecretsContext): Promise<string> {
  const example = `${context.program} rekey`;
  const { path, recipients: requested } = parseSubcommand(args, ['recipient'], example);
  const recipients = await findRecipients(requested, context.root);
  const folder = path ?? join(context.root, 'group_vars');
  const decrypt = createDecryptor(context.env);
  const updates: RekeyedFile[] = [];
  for (const file of listVarsFiles(folder)) {
    const rekeyed = await rekeyFile(file, { recipients, decrypt });
    if (rekeyed !== undefined) updates.push(rekeyed);
  }
  for (const { file, content } of updates) writeFileAtomically(file, content);
  if (updates.length === 0) return `nothing in ${displayPath(folder)} is encrypted\n`;
  const lines = updates.map(({ file, values }) => `${displayPath(file)}: ${formatCount(values, 'value')}`);
  context.log('Removed recipients can still decrypt older versions in the history, so rotate those secrets too.');
  return [...lines, `re-encrypted for ${formatCount(recipients.length, 'key')}`, ''].join('\n');
}

const displayPath = (path: string): string => relative(process.cwd(), path) || path;

async function rekeyFile(file: string, options: RekeyOptions): Promise<RekeyedFile | undefined> {
  const bytes = readFileSync(file);
  if (!isAgeFile(bytes)) {
    const { text, values } = await rekeyValues(bytes.toString('utf8'), displayPath(file), options);
    return values === 0 ? undefined : { file, content: text, values };
  }
  const plain = requirePlainText(await options.decrypt(bytes, 'file'), displayPath(file));
  const { text } = await rekeyValues(reveal(plain), displayPath(file), options);
  return { file, content: await encrypt(composedSecret(text), options.recipients), values: 1 };
}

interface RekeyOptions {
  readonly recipients: readonly string[];
  readonly decrypt: Decryptor;
}

/** Re-encrypts every `!age` value in the text. Returns the new text and the number of values. */
async function rekeyValues(text: string, location: string, { recipients, decrypt }: RekeyOptions) {
  const values = findAgeValues(text, location);
  const armored: string[] = [];
  for (const value of values) {
    const plain = requirePlainText(await decrypt(Buffer.from(value.armored), 'value'), `${location}:${value.line}`);
    armored.push(await encrypt(plain, recipients));
  }
  return { text: replaceAgeValues(text, values, armored), values: values.length };
}

function requirePlainText(result: DecryptResult, location: string): Secret<string> {
  if (result.text !== undefined) return result.text;
  throw badInput(`${location}  ${result.problem}; nothing was written`, { fix: result.fix });
}

function listVarsFiles(folder: string): readonly string[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true });
    const names = entries.filter((entry) => entry.isFile() && /\.(?:ya?ml|age)$/.test(entry.name));
    return names.map((entry) => join(folder, entry.name)).toSorted();
  } catch (error) {
    throw badInput(`directory ${folder} cannot be read`, {
      cause: error,
      fix: 'pass the directory of your vars files: rekey FOLDER',
    });
  }
}
