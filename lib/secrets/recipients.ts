import { existsSync, lstatSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { badInput } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { requireText } from '../core/text.ts';
import { isValidRecipient } from './age.ts';

/** One public key per line, and `#` comments. It applies to its directory and to those below. */
export const recipientsFile = '.age-recipients';

/** Follows symbolic links. The file itself may be missing. */
export function resolveLinks(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  return join(resolveLinks(dirname(resolve(path))), basename(path));
}

/** Returns the nearest recipients file at or above `folder` within `root`, or else that of `root`, which may be missing. */
export function findRecipientsFile(folder: string, root: string): string {
  const below = relative(root, folder);
  if (below === '' || below.split(sep)[0] === '..') return join(root, recipientsFile);

  const file = join(folder, recipientsFile);
  // A broken link counts, because the next file above may have more readers.
  const isPresent = existsSync(folder) && lstatSync(file, { throwIfNoEntry: false }) !== undefined;
  return isPresent ? file : findRecipientsFile(dirname(folder), root);
}

/** A file has the same recipients under all its names: those of its real location. */
export const recipientsFileOf = (file: string, root: string): string =>
  findRecipientsFile(dirname(resolveLinks(file)), resolveLinks(root));

/**
 * Returns the recipients from the command line, or else from the recipients file.
 * @throws BadInput if there are none, or one is invalid
 */
export async function findRecipients(requested: readonly string[], file: string): Promise<readonly string[]> {
  const fromFlags = requested.map((recipient) => ({ recipient, source: '--recipient' }));
  const entries = fromFlags.length > 0 ? fromFlags : readRecipientsFile(file);
  if (entries.length === 0) {
    throw badInput('no recipients are configured', {
      fix: `use --recipient age1…, or list public keys in ${file}, one per line; \`keygen\` creates a key`,
    });
  }
  for (const { recipient, source } of entries) {
    if (!(await isValidRecipient(recipient))) throw invalidRecipientError(recipient, source);
  }
  return entries.map(({ recipient }) => recipient);
}

export function readRecipientsFile(file: string): readonly { readonly recipient: string; readonly source: string }[] {
  if (!existsSync(file)) return [];
  return requireText(file, readTextFile(file))
    .split('\n')
    .map((line, index) => ({ recipient: (line.split('#', 1)[0] ?? '').trim(), source: `${file}:${index + 1}` }))
    .filter(({ recipient }) => recipient !== '');
}

function invalidRecipientError(recipient: string, source: string): Error {
  // A private key in a shared file must not be repeated in the message, and should be replaced.
  if (/^AGE-SECRET-KEY/i.test(recipient)) {
    return badInput(`${source}: found an identity (a private key) instead of a public key`, {
      fix: 'use its public key (age1…), and create a new identity if this one was exposed',
    });
  }
  const fix = recipient.startsWith('ssh-')
    ? 'use a public key (age1…) from `keygen` or age-keygen; SSH keys are not supported'
    : 'use an age public key, which starts with age1';
  return badInput(`${source}: '${recipient}' is not a valid recipient`, { fix });
}
