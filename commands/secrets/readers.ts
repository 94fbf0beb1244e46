// Decides who can read what a command encrypts, and compares that with who could read it before.

import { existsSync } from 'node:fs';
import { formatCount } from '../../lib/core/count.ts';
import { inspectReaders, type KnownReaders } from '../../lib/secrets/age.ts';
import { findIdentities } from '../../lib/secrets/identity.ts';
import { findRecipients } from '../../lib/secrets/recipients.ts';
import { displayPath, recipientsFile, recipientsFileOf } from '../../lib/secrets/recipients-location.ts';
import type { SecretsContext } from './arguments.ts';
import { refuseDoubtfulList, warnOfLinks } from './list-checks.ts';

export interface Readers {
  readonly keys: readonly string[];
  /** The recipients file that lists them. Undefined for `--recipient`. */
  readonly list: string | undefined;
  /** For messages, such as `2 keys in production/.age-recipients`. */
  readonly description: string;
}

/** Returns the readers of `file`, or of a file in the working directory. @throws BadInput */
export async function findReaders(
  requested: readonly string[],
  context: SecretsContext,
  file = 'vars.yaml',
): Promise<Readers> {
  const list = recipientsFileOf(file, context.root);
  const keys = [...new Set(await findRecipients(requested, list))];
  const count = formatCount(keys.length, 'key');

  if (requested.length > 0) {
    const replaced = existsSync(list) ? `, in place of ${displayPath(list)}` : '';
    return { keys, list: undefined, description: `${count} from --recipient${replaced}` };
  }

  refuseDoubtfulList(file, list, context);
  warnOfLinks(file, list, context);
  return { keys, list, description: `${count} in ${displayPath(list)}` };
}

export const findFormerReaders = (ciphertext: Buffer, { env }: SecretsContext): Promise<KnownReaders> =>
  inspectReaders(ciphertext, findIdentities(env));

/** Says whom encrypting again adds. Returns undefined if that is certainly nobody. */
export function describeNewReaders(former: KnownReaders, { keys, list }: Readers): string | undefined {
  const added = describeAdded(former, keys);
  if (list === undefined || added === undefined || former.own.some((key) => keys.includes(key))) return added;

  // That is intended in a handover, and a mistake for data that was encrypted with --recipient.
  const advice = `if it is not meant for these readers, restore the file before you commit, and put a ${recipientsFile} beside it`;
  return `${added}\nYour key that decrypted it is not in ${displayPath(list)}; ${advice}.`;
}

/** age does not name the readers of a ciphertext, so a key that has taken the place of another one cannot be noticed. */
export function removesReaders({ count, own }: KnownReaders, { keys }: Readers): 'yes' | 'no' | 'unknown' {
  if (count > keys.length || own.some((key) => !keys.includes(key))) return 'yes';
  return count > own.length ? 'unknown' : 'no';
}

function describeAdded({ count, own }: KnownReaders, keys: readonly string[]): string | undefined {
  const others = keys.filter((key) => !own.includes(key));
  if (others.length === 0) return undefined;

  const lines = others.map((key) => `\n  ${key}`).join('');
  const anonymous = count - own.length;
  if (anonymous <= 0) return `only you could decrypt it; added:${lines}`;

  const added = others.length > anonymous ? `at least ${others.length - anonymous} of these` : 'possibly any of these';
  return `was encrypted for you and ${formatCount(anonymous, 'other key')}, which age does not name; added ${added}:${lines}`;
}
