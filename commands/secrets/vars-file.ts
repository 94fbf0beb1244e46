// Writes `!age` values to a vars file, and preserves the rest of its text.

import { badInput } from '../../lib/core/errors.ts';
import { isObject } from '../../lib/core/objects.ts';
import type { Secret } from '../../lib/core/secret.ts';
import { yamlToValue } from '../../lib/core/yaml.ts';
import { encrypt, isAgeFile } from '../../lib/secrets/age.ts';
import { putAgeValue } from '../../lib/secrets/put-value.ts';
import { parseVarsText, type VarPath } from '../../lib/secrets/vars-text.ts';
import { writeFileAtomically } from '../../lib/secrets/write-file.ts';
import { decodeVarsFile, readFileArgument, type SecretsContext } from './arguments.ts';
import { refuseLinkToOtherReaders } from './list-checks.ts';
import { findReaders } from './readers.ts';

export interface VarsFile {
  readonly file: string;
  readonly text: string;
}

export const readVarsBytes = (file: string): Buffer =>
  readFileArgument(file, 'pass the path of a vars file; create a new one empty first');

/** @throws BadInput if the file is missing, or encrypted as a whole */
export function readVarsFile(file: string, { program }: SecretsContext): VarsFile {
  const bytes = readVarsBytes(file);
  if (isAgeFile(bytes)) throw badInput(`${file} is an encrypted file`, { fix: `run ${program} edit ${file}` });

  return { file, text: decodeVarsFile(bytes, file) };
}

/** Returns the public keys to encrypt `file` for, and tells the user whose they are. @throws BadInput */
export async function announceReaders(
  requested: readonly string[],
  context: SecretsContext,
  file: string,
): Promise<readonly string[]> {
  const readers = await findReaders(requested, context, file);
  refuseLinkToOtherReaders(file, readers.list, context);

  context.log(`Encrypting for ${readers.description}.`);
  return readers.keys;
}

/** Returns the value at `path`, also through aliases and merge keys. A tagged value is its text. */
export function findValue({ file, text }: VarsFile, path: VarPath): unknown {
  const child = (parent: unknown, key: string | number): unknown =>
    isObject(parent) && Object.hasOwn(parent, key) ? Reflect.get(parent, key) : undefined;

  return path.reduce(child, yamlToValue(parseVarsText(text, file)));
}

/** Encrypts the result of `getValue`, and saves the file with it at `path`. @throws BadInput */
export async function writeAgeValue(
  { file, text }: VarsFile,
  path: VarPath,
  recipients: readonly string[],
  getValue: () => Secret<string> | Promise<Secret<string>>,
): Promise<void> {
  // A dry run, so that an unwritable path is reported before the user types the secret.
  putAgeValue(text, file, path, 'armored\n');

  const armored = await encrypt(await getValue(), recipients);
  await writeFileAtomically(file, putAgeValue(text, file, path, armored));
}
