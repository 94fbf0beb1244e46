// Decides who can read what a command encrypts, and compares that with who could read it before.

import { dirname, join, relative, resolve } from 'node:path';
import { formatCount } from '../../lib/core/count.ts';
import { badInput } from '../../lib/core/errors.ts';
import { countRecipients, decrypt, deriveRecipient } from '../../lib/secrets/age.ts';
import { type Environment, findIdentities } from '../../lib/secrets/identity.ts';
import {
  findRecipients,
  findRecipientsFile,
  recipientsFile,
  recipientsFileOf,
  resolveLinks,
} from '../../lib/secrets/recipients.ts';
import type { SecretsContext } from './arguments.ts';

export interface Readers {
  readonly keys: readonly string[];
  /** The recipients file that lists them. Undefined for `--recipient`. */
  readonly list: string | undefined;
  /** Names that file for a message, unless it is the one at the top of the project. */
  readonly suffix: string;
}

export const displayPath = (path: string): string => relative(process.cwd(), path) || path;

/** Returns the readers of `file`, or of a file in the working directory. @throws BadInput */
export async function findReaders(
  requested: readonly string[],
  { root }: SecretsContext,
  file = 'vars.yaml',
): Promise<Readers> {
  const list = recipientsFileOf(file, root);
  const keys = [...new Set(await findRecipients(requested, list))];
  if (requested.length > 0) return { keys, list: undefined, suffix: '' };

  const isTop = list === join(resolveLinks(root), recipientsFile);
  return { keys, list, suffix: isTop ? '' : ` in ${displayPath(list)}` };
}

/** A link in one environment may lead to a file that the readers of another can decrypt. @throws BadInput */
export function refuseLinkToOtherReaders(file: string, { list }: Readers, { root }: SecretsContext): void {
  if (list === undefined || relative(root, resolve(file)).startsWith('../')) return;
  const expected = findRecipientsFile(dirname(resolve(file)), root);
  if (resolveLinks(expected) === resolveLinks(list)) return;

  const target = displayPath(resolveLinks(file));
  throw badInput(
    `${file} leads to ${target}, whose readers are in ${displayPath(list)}, not in ${displayPath(expected)}`,
    {
      fix: `use a file that is not shared, or name ${target} if the secret is meant for its readers`,
    },
  );
}

/** All that can be known about the readers of a ciphertext. */
interface FormerReaders {
  readonly count: number;
  /** The public keys of the user's identities that decrypt it. */
  readonly own: readonly string[];
}

async function findFormerReaders(ciphertext: Buffer, env: Environment): Promise<FormerReaders> {
  const own = new Set<string>();
  for (const identity of findIdentities(env)) {
    const isReader = await decrypt(ciphertext, [identity]).then(
      () => true,
      () => false,
    );
    if (isReader) own.add(await deriveRecipient(identity));
  }
  return { count: await countRecipients(ciphertext), own: [...own] };
}

/** Says whom encrypting again adds. Returns undefined if that is certainly nobody. */
export async function describeNewReaders(
  ciphertext: Buffer,
  { keys, list }: Readers,
  env: Environment,
): Promise<string | undefined> {
  const former = await findFormerReaders(ciphertext, env);
  const added = describeAdded(former, keys);
  if (list === undefined || added === undefined || former.own.some((key) => keys.includes(key))) return added;

  // That is intended in a handover, and a mistake for data that was encrypted with --recipient.
  const advice = `if it is not meant for these readers, restore the file before you commit, and put a ${recipientsFile} beside it`;
  return `${added}\nYour key that decrypted it is not in ${displayPath(list)}; ${advice}.`;
}

function describeAdded({ count, own }: FormerReaders, keys: readonly string[]): string | undefined {
  const others = keys.filter((key) => !own.includes(key));
  if (others.length === 0) return undefined;

  const lines = others.map((key) => `\n  ${key}`).join('');
  const anonymous = count - own.length;
  if (anonymous <= 0) return `only you could decrypt it; added:${lines}`;

  const added = others.length > anonymous ? `at least ${others.length - anonymous} of these` : 'possibly any of these';
  return `was encrypted for you and ${formatCount(anonymous, 'other key')}, which age does not name; added ${added}:${lines}`;
}
