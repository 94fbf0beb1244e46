import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { badInput, errorMessage } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { secret } from '../core/secret.ts';
import { requireText } from '../core/text.ts';
import { encrypt, isValidRecipient } from './age.ts';

/**
 * Returns the recipients from the command line, or else from the recipients file.
 * @throws BadInput if there are none, one is invalid, or age refuses their combination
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
  const recipients = entries.map(({ recipient }) => recipient);
  // age refuses some combinations of valid keys, and `edit` must learn of that before the user has edited anything.
  await encrypt(secret(''), recipients).catch((cause: unknown) => {
    throw badInput(`${fromFlags.length > 0 ? '--recipient' : file}: ${errorMessage(cause)}`, {
      cause,
      fix: 'use either only post-quantum keys (age1pq1…) or none',
    });
  });
  return recipients;
}

/** Returns the distinct keys of a list, without validating them. A missing list has none. */
export const listKeys = (file: string): readonly string[] => [
  ...new Set(readRecipientsFile(file).map(({ recipient }) => recipient)),
];

export const haveSameKeys = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((key) => b.includes(key));

/**
 * Whether the list of a link's folder has a key that the list of its target lacks.
 * The top list does not count, because it also applies to a link for which nobody has chosen readers.
 */
export function hasReaderBeyond(linkList: string, targetList: string, root: string): boolean {
  const keys = listKeys(targetList);
  return dirname(linkList) !== root && listKeys(linkList).some((key) => !keys.includes(key));
}

/** Returns each key of a list with its `FILE:LINE`, without validating it. */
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
