// Compares the encrypted data that a run has read with its lists of readers.

import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { formatCount } from '../core/count.ts';
import { asKonvergeError } from '../core/errors.ts';
import { type Fault, fault } from '../core/faults.ts';
import { groupBy } from '../core/objects.ts';
import { wholeRunState } from '../core/run.ts';
import type { Secret } from '../core/secret.ts';
import { quote } from '../script/sh.ts';
import { inspectReaders, type KnownReaders } from './age.ts';
import { hasReaderBeyond, listKeys } from './recipients.ts';
import { displayPath, expectedListOf, rekeyPathOf, resolveLinks } from './recipients-location.ts';

interface Ciphertext {
  /** The absolute path under which it was read. */
  readonly file: string;
  readonly bytes: Buffer;
  /** Those of the user, who may have none. */
  readonly identities: readonly Secret<string>[];
}

const getCiphertexts = wholeRunState(() => new Map<string, Ciphertext>());

export function recordCiphertext(file: string, bytes: Buffer, identities: readonly Secret<string>[]): void {
  const path = resolve(file);
  getCiphertexts().set(`${path} ${bytes.toString('latin1')}`, { file: path, bytes, identities });
}

interface Difference {
  readonly file: string;
  readonly message: string;
  /** What removes the difference. */
  readonly step: string;
  /** Set if a key can, or perhaps can, decrypt the data although its list lacks that key. */
  readonly isLeak?: boolean;
}

export interface ReaderFindings {
  /** Data that more keys can decrypt than its list has. */
  readonly faults: readonly Fault[];
  /** Data that a listed key cannot decrypt yet. */
  readonly notes: readonly Fault[];
}

/** Returns a finding for each list and each way in which the readers of its files differ from it. */
export async function compareReaders(root: string): Promise<ReaderFindings> {
  const differences: Difference[] = [];
  for (const [file, ciphertexts] of groupBy([...getCiphertexts().values()], (ciphertext) => ciphertext.file)) {
    const comparing = compareWithList(file, ciphertexts, resolveLinks(root));
    differences.push(...(await comparing.catch((error: unknown) => [describeUnchecked(file, error)])));
  }

  return {
    faults: summarize(differences.filter(({ isLeak }) => isLeak === true)),
    notes: summarize(differences.filter(({ isLeak }) => isLeak !== true)),
  };
}

/** A list that cannot be read may hide a key that was revoked. */
function describeUnchecked(file: string, error: unknown): Difference {
  const { message, details } = asKonvergeError(error);
  return {
    file,
    message: `the readers cannot be checked: ${message}`,
    step: details.fix ?? 'make it readable',
    isLeak: true,
  };
}

const summarize = (differences: readonly Difference[]): readonly Fault[] =>
  [...groupBy(differences, ({ message }) => message)].map(([message, group]) =>
    fault('secret-readers', {
      at: [...new Set(group.map(({ file }) => displayPath(file)))].join(', '),
      message,
      fix: `check the list, then ${[...new Set(group.map(({ step }) => step))].join(' and ')}; rotate the secrets that a wrong key could read`,
    }),
  );

async function compareWithList(
  file: string,
  ciphertexts: readonly Ciphertext[],
  root: string,
): Promise<readonly Difference[]> {
  // An argument of `-e` has no list, and neither has a pipe.
  if (!existsSync(file) || !statSync(file).isFile()) return [];

  const real = resolveLinks(file);
  const list = expectedListOf(real, root);
  const linkList = expectedListOf(file, root);
  if (hasReaderBeyond(linkList, list, root)) {
    const message = `a link leads to the readers in ${displayPath(list)}, which lacks a key of ${displayPath(linkList)}`;
    const step = 'give the secrets a file that is not shared, or list all their readers beside the real file';
    return [{ file, message, step }];
  }

  const keys = listKeys(list);
  if (keys.length === 0) return [];

  const listName = displayPath(list);
  const step = `run \`npx konverge secrets rekey ${quote(displayPath(rekeyPathOf(real, list)))}\``;
  const differences: Difference[] = [];
  for (const { bytes, identities } of ciphertexts) {
    // The loader of the vars reports a damaged ciphertext.
    const readers = await inspectReaders(bytes, identities).catch(() => undefined);
    const message = readers && describeDifference(readers, keys, listName);
    if (readers === undefined || message === undefined) continue;

    const isLeak = readers.count > keys.length || readers.own.some((key) => !keys.includes(key));
    differences.push({ file: real, message, step, isLeak });
  }
  return differences;
}

/** A key that was replaced by another shows only if the user has one of them. */
function describeDifference(readers: KnownReaders, keys: readonly string[], list: string): string | undefined {
  const unlisted = readers.own.find((key) => !keys.includes(key));
  if (unlisted !== undefined) return `encrypted for your key ${unlisted}, which is not in ${list}`;

  const missing = readers.excluded.find((key) => keys.includes(key));
  if (missing !== undefined && readers.count <= keys.length)
    return `not encrypted for your key ${missing}, which is in ${list}`;

  if (readers.count === keys.length) return undefined;
  return `encrypted for ${formatCount(readers.count, 'key')}, but ${list} has ${keys.length}`;
}
