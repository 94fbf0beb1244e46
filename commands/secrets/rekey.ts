import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { formatCount } from '../../lib/core/count.ts';
import { badInput } from '../../lib/core/errors.ts';
import { groupBy } from '../../lib/core/objects.ts';
import { composedSecret, reveal, type Secret } from '../../lib/core/secret.ts';
import { encrypt, isAgeFile, type KnownReaders } from '../../lib/secrets/age.ts';
import { createDecryptor, type DecryptResult } from '../../lib/secrets/decryptor.ts';
import { listKeys } from '../../lib/secrets/recipients.ts';
import { displayPath, recipientsFile } from '../../lib/secrets/recipients-location.ts';
import { findAgeValues, replaceAgeValues } from '../../lib/secrets/vars-text.ts';
import { writeFileAtomically } from '../../lib/secrets/write-file.ts';
import { decodeVarsFile, parseSubcommand, readFileArgument, type SecretsContext } from './arguments.ts';
import { reportLeftOut } from './left-out.ts';
import { describeNewReaders, findFormerReaders, findReaders, type Readers, removesReaders } from './readers.ts';
import { isEncrypted, search } from './search.ts';

interface RekeyedFile {
  readonly file: string;
  readonly content: string;
  /** The number of encrypted values. An encrypted file counts as one. */
  readonly values: number;
  readonly readers: Readers;
  /** The distinct results of `describeNewReaders`. */
  readonly added: readonly string[];
  readonly removals: readonly ReturnType<typeof removesReaders>[];
}

/** Re-encrypts all values and files in a directory or a file, each for its recipients. Writes nothing if one of them fails. */
export async function rekey(args: readonly string[], context: SecretsContext): Promise<string> {
  const example = `${context.program} rekey`;
  const { path, recipients: requested } = parseSubcommand(args, ['recipient'], example);
  const folders = path === undefined ? findVarsFolders(context.root) : [path];

  const updates: RekeyedFile[] = [];
  for (const file of listEncryptedFiles(folders)) {
    const rekeyed = await rekeyFile(file, requested, context);
    if (rekeyed !== undefined) updates.push(rekeyed);
  }
  if (path === undefined) refuseReadersOfSubfolders(updates, context);

  for (const { file, content } of updates) await writeFileAtomically(file, content);

  const additions = updates.flatMap(({ file, added }) => added.map((text) => ({ name: displayPath(file), text })));
  for (const [text, group] of groupBy(additions, (addition) => addition.text))
    context.log(`${group.map(({ name }) => name).join(', ')}: ${text}`);
  warnOfHistory(updates, context);
  reportLeftOut(
    updates.map(({ file }) => file),
    folders,
    context,
  );

  if (updates.length === 0) return `nothing in ${folders.map(displayPath).join(' or ')} is encrypted\n`;
  return [...groupBy(updates, ({ readers }) => readers.description).values()].map(formatUpdates).join('');
}

function warnOfHistory(updates: readonly RekeyedFile[], context: SecretsContext): void {
  const removals = updates.flatMap((update) => update.removals);
  const risk = 'can still decrypt older versions in the history, so rotate those secrets too';
  if (removals.includes('yes')) context.log(`Removed recipients ${risk}.`);
  else if (removals.includes('unknown')) context.log(`If you have removed a recipient, it ${risk}.`);
}

/** A list in a subfolder may be a forgotten one, whose keys must not gain access unasked. @throws BadInput */
function refuseReadersOfSubfolders(updates: readonly RekeyedFile[], { root, program }: SecretsContext): void {
  const withAdditions = updates.filter(({ added }) => added.length > 0);
  const problems: string[] = [];
  const lists: string[] = [];
  for (const [list, [{ file, readers }]] of groupBy(withAdditions, (update) => update.readers.list)) {
    if (list === undefined) continue;

    const topKeys = listKeys(join(root, recipientsFile));
    const others = readers.keys.filter((key) => !topKeys.includes(key));
    if (others.length === 0) continue;

    problems.push(`${displayPath(file)} may gain readers that only ${displayPath(list)} has: ${others.join(', ')}`);
    lists.push(displayPath(list));
  }
  if (problems.length === 0) return;

  // A command for one subfolder would leave a revoked key in the other files. These apply every list, so the error names all.
  const commands = findVarsFolders(root).map((folder) => `\`${program} rekey ${displayPath(folder)}\``);
  throw badInput(`${problems.join('; ')}; nothing was written`, {
    fix: `if all these keys should have access, run ${commands.join(' and ')}; otherwise correct or delete ${lists.join(' or ')}`,
  });
}

/** Formats files that have the same readers. */
function formatUpdates(updates: readonly [RekeyedFile, ...RekeyedFile[]]): string {
  const lines = updates.map(({ file, values }) => `${displayPath(file)}: ${formatCount(values, 'value')}`);
  return [...lines, `re-encrypted for ${updates[0].readers.description}`, ''].join('\n');
}

/** Returns the existing folders, or else group_vars for the error. */
function findVarsFolders(root: string): readonly string[] {
  const folders = ['group_vars', 'host_vars'].map((name) => join(root, name));
  const existing = folders.filter((folder) => existsSync(folder));
  return existing.length > 0 ? existing : folders.slice(0, 1);
}

async function rekeyFile(
  file: string,
  requested: readonly string[],
  context: SecretsContext,
): Promise<RekeyedFile | undefined> {
  const bytes = readFileArgument(file, 'check its permissions');
  const location = displayPath(file);
  const isWhole = isAgeFile(bytes);

  const readers = await findReaders(requested, context, file);
  const decrypt = createDecryptor(context.env);
  const formerReaders: KnownReaders[] = [];
  const open = async (ciphertext: Buffer, kind: 'value' | 'file', at: string): Promise<Secret<string>> => {
    const plain = requirePlainText(await decrypt(ciphertext, kind, file), at);
    formerReaders.push(await findFormerReaders(ciphertext, context));
    return plain;
  };

  const before = isWhole ? reveal(await open(bytes, 'file', location)) : decodeVarsFile(bytes, location);
  const values = findAgeValues(before, location);
  const armored: string[] = [];
  for (const value of values) {
    const plain = await open(Buffer.from(value.armored), 'value', `${location}:${value.line}`);
    armored.push(await encrypt(plain, readers.keys));
  }
  const after = replaceAgeValues(before, values, armored);

  const added = [...new Set(formerReaders.flatMap((former) => describeNewReaders(former, readers) ?? []))];
  const result = { file, readers, added, removals: formerReaders.map((former) => removesReaders(former, readers)) };
  if (isWhole) return { ...result, content: await encrypt(composedSecret(after), readers.keys), values: 1 };
  return values.length === 0 ? undefined : { ...result, content: after, values: values.length };
}

function requirePlainText(result: DecryptResult, location: string): Secret<string> {
  if (result.text !== undefined) return result.text;
  throw badInput(`${location}  ${result.problem}; nothing was written`, { fix: result.fix });
}

/** Includes the files that cannot be read, so that they fail the command. @throws BadInput */
function listEncryptedFiles(paths: readonly string[]): readonly string[] {
  const { files, unreadable } = search(paths);
  // `reportLeftOut` names a broken link, like every link that is not followed.
  const folder = unreadable.find((path) => paths.includes(path) || existsSync(path));
  if (folder === undefined) return files.filter((file) => isEncrypted(file) !== false);

  throw badInput(`directory ${folder} cannot be read`, { fix: 'pass the directory of your vars files: rekey FOLDER' });
}
