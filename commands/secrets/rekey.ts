import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { formatCount } from '../../lib/core/count.ts';
import { badInput } from '../../lib/core/errors.ts';
import { composedSecret, reveal, type Secret } from '../../lib/core/secret.ts';
import { encrypt, isAgeFile } from '../../lib/secrets/age.ts';
import { createDecryptor, type Decryptor, type DecryptResult } from '../../lib/secrets/decryptor.ts';
import { findRecipients } from '../../lib/secrets/recipients.ts';
import { findAgeValues, replaceAgeValues } from '../../lib/secrets/vars-text.ts';
import { writeFileAtomically } from '../../lib/secrets/write-file.ts';
import { decodeVarsFile, parseSubcommand, type SecretsContext } from './arguments.ts';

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
  const folders = path === undefined ? findVarsFolders(context.root) : [path];
  const decrypt = createDecryptor(context.env);
  const updates: RekeyedFile[] = [];
  for (const file of folders.flatMap(listVarsFiles)) {
    const rekeyed = await rekeyFile(file, { recipients, decrypt });
    if (rekeyed !== undefined) updates.push(rekeyed);
  }
  for (const { file, content } of updates) await writeFileAtomically(file, content);
  if (updates.length === 0) return `nothing in ${folders.map(displayPath).join(' or ')} is encrypted\n`;
  const lines = updates.map(({ file, values }) => `${displayPath(file)}: ${formatCount(values, 'value')}`);
  context.log('Removed recipients can still decrypt older versions in the history, so rotate those secrets too.');
  return [...lines, `re-encrypted for ${formatCount(recipients.length, 'key')}`, ''].join('\n');
}

/** Returns the existing folders, or else group_vars for the error. */
function findVarsFolders(root: string): readonly string[] {
  const folders = ['group_vars', 'host_vars'].map((name) => join(root, name));
  const existing = folders.filter((folder) => existsSync(folder));
  return existing.length > 0 ? existing : folders.slice(0, 1);
}

const displayPath = (path: string): string => relative(process.cwd(), path) || path;

async function rekeyFile(file: string, options: RekeyOptions): Promise<RekeyedFile | undefined> {
  const bytes = readFileSync(file);
  if (!isAgeFile(bytes)) {
    // The zero bytes are those of UTF-16.
    if (!bytes.toString('latin1').replaceAll('\0', '').includes('!age')) return undefined;
    const location = displayPath(file);
    const { text, values } = await rekeyValues(decodeVarsFile(bytes, location), location, options);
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
    const entries = readdirSync(folder, { withFileTypes: true, recursive: true });
    const files = entries.filter((entry) => entry.isFile() && /^[^.]*$|\.(?:ya?ml|json|age)$/i.test(entry.name));
    return files.map((entry) => join(entry.parentPath, entry.name)).toSorted();
  } catch (error) {
    throw badInput(`directory ${folder} cannot be read`, {
      cause: error,
      fix: 'pass the directory of your vars files: rekey FOLDER',
    });
  }
}
