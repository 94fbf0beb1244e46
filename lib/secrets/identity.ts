import { existsSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { badInput } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { type Secret, secret } from '../core/secret.ts';
import { type DecodedText, requireText } from '../core/text.ts';
import { quote } from '../script/sh.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Returns the path where `keygen` writes an identity, which is used unless the environment selects another. */
export function defaultIdentityFile(env: Environment): string {
  return join(env['HOME'] ?? homedir(), '.config/konverge/age.txt');
}

/**
 * Loads the age identities from `KONVERGE_AGE_IDENTITY` (the key), `KONVERGE_AGE_IDENTITY_FILE` or
 * `~/.config/konverge/age.txt`, in that order. The format is that of `age -i`: one key per line, and `#` comments.
 * @throws BadInput if there is no identity, or other users can access the file
 */
export function findIdentities(env: Environment): readonly Secret<string>[] {
  const key = env['KONVERGE_AGE_IDENTITY'];
  if (key !== undefined && key.trim() !== '') return parseIdentities(key, 'KONVERGE_AGE_IDENTITY');

  const file = identityFileOf(env);
  if (statSync(file, { throwIfNoEntry: false }) !== undefined) return readIdentities(file);
  const isConfigured = file === env['KONVERGE_AGE_IDENTITY_FILE'];
  throw badInput(isConfigured ? `${file} (KONVERGE_AGE_IDENTITY_FILE) does not exist` : 'no age identity was found', {
    fix: `save your identity as ${file} (mode 600), export KONVERGE_AGE_IDENTITY, or create one with \`npx konverge secrets keygen${isConfigured ? ` ${quote(file)}` : ''}\``,
  });
}

const identityFileOf = (env: Environment): string => env['KONVERGE_AGE_IDENTITY_FILE'] || defaultIdentityFile(env);

/** The content of the pipes that this process has read, by path. A pipe can be read only once, also by several runs. */
const pipedTexts = new Map<string, DecodedText>();

/** Returns the environment for a child process of konverge, which cannot read a pipe that this one has emptied. */
export function withPipedIdentity(env: Environment): Environment {
  const text = pipedTexts.get(identityFileOf(env))?.text;
  return text === undefined ? env : { ...env, KONVERGE_AGE_IDENTITY: text };
}

/** Whether the user has provided an identity, even an unusable one. */
export const isIdentityConfigured = (env: Environment): boolean =>
  (env['KONVERGE_AGE_IDENTITY'] ?? '').trim() !== '' ||
  (env['KONVERGE_AGE_IDENTITY_FILE'] ?? '') !== '' ||
  existsSync(defaultIdentityFile(env));

function parseIdentities(text: string, source: string): readonly Secret<string>[] {
  const lines = text.split('\n').map((line) => line.trim());
  const keys = lines.filter((line) => line !== '' && !line.startsWith('#'));
  // Register the lines for redaction before validating them, because an invalid line may be a mistyped key.
  const identities = keys.map((line) => secret(line));
  const invalidIndex = lines.findIndex(
    (line) => keys.includes(line) && !/^AGE-SECRET-KEY-(?:PQ-)?1[0-9A-Z]+$/.test(line),
  );
  if (keys.length > 0 && invalidIndex < 0) return identities;
  const location = invalidIndex < 0 ? source : `${source}:${invalidIndex + 1}`;
  throw badInput(`${location} does not contain a valid age identity`, {
    fix: 'use a line that starts with AGE-SECRET-KEY-1, or create one with `npx konverge secrets keygen`',
  });
}

/** Reads an identity file, which may be a pipe. Like ssh, it rejects a key that other users can access. @throws BadInput */
export function readIdentities(file: string): readonly Secret<string>[] {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats === undefined) throw badInput(`${file} does not exist`, { fix: 'pass the path of an identity file' });

  // A shell's pipe has no name that others could open, and its mode depends on the system.
  const isAnonymous = stats.isFIFO() && /^\/dev\/(?:stdin$|fd\/)/.test(file);
  if (!isAnonymous && (stats.mode & 0o077) !== 0) {
    const octal = (stats.mode & 0o777).toString(8).padStart(4, '0');
    throw badInput(`the age identity ${file} is accessible to other users (mode ${octal})`, {
      fix: `chmod 600 ${file}`,
    });
  }

  const content = stats.isFile() ? readTextFile(file) : pipedTexts.getOrInsertComputed(file, () => readTextFile(file));
  return parseIdentities(requireText(`the age identity ${file}`, content), file);
}
