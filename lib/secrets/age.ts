import { createPrivateKey, type webcrypto } from 'node:crypto';
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { isatty } from 'node:tty';
import type { Decrypter, Encrypter } from 'age-encryption';
import { errorMessage, interrupted } from '../core/errors.ts';
import { memoize } from '../core/memoize.ts';
import { ownsProcess, wholeRunState } from '../core/run.ts';
import { reveal, type Secret, secret } from '../core/secret.ts';

/** The first bytes of an age file, in binary and in ASCII armor (https://age-encryption.org/v1). */
const magic = 'age-encryption.org/v1\n';
const armorHead = '-----BEGIN AGE ENCRYPTED FILE-----';

// Loaded on demand, so that runs without secrets do not pay for it.
const loadAge = () => import('age-encryption');

/** Whether the bytes start an age file, armored or binary. */
export function isAgeFile(bytes: Buffer): boolean {
  const head = bytes.toString('latin1', 0, 200);
  return head.startsWith(magic) || head.trimStart().startsWith(armorHead);
}

async function createEncrypter(recipients: readonly string[]): Promise<Encrypter> {
  const encrypter = new (await loadAge()).Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  return encrypter;
}

/** Given an X25519 identity as text, the library would import it again for each ciphertext. */
async function importIdentity(identity: Secret<string>): Promise<string | webcrypto.CryptoKey> {
  const text = reveal(identity);
  if (!text.startsWith('AGE-SECRET-KEY-1')) return text;
  const { bytes } = (await import('@scure/base')).bech32.decodeToBytes(text);
  const key = createPrivateKey({ key: Buffer.from(bytes), format: 'raw-private', asymmetricKeyType: 'x25519' });
  return key.toCryptoKey('X25519', false, ['deriveBits']);
}

async function createDecrypter(identities: readonly Secret<string>[]): Promise<Decrypter> {
  const decrypter = new (await loadAge()).Decrypter();
  for (const identity of identities) decrypter.addIdentity(await importIdentity(identity));
  return decrypter;
}

async function removeArmor(bytes: Buffer): Promise<Uint8Array> {
  const isBinary = bytes.toString('latin1', 0, magic.length) === magic;
  return isBinary ? bytes : (await loadAge()).armor.decode(bytes.toString('utf8'));
}

/** Counts the keys that a valid age file is encrypted for. Its header has a stanza for each, which does not name it. */
async function countRecipients(bytes: Buffer): Promise<number> {
  const [header = ''] = Buffer.from(await removeArmor(bytes))
    .toString('latin1')
    .split('\n---', 1);
  // rage adds a stanza that belongs to no key.
  return header.split('\n').filter((line) => /^-> (?!\S*-grease\b)/.test(line)).length;
}

/** One identity, which decrypts each ciphertext once. */
interface Reader {
  readonly recipient: string;
  /** Resolves to undefined if the file is not encrypted for this identity. Rejects if it is damaged. */
  readonly decrypt: (bytes: Buffer) => Promise<Buffer | undefined>;
}

async function createReader(identity: Secret<string>): Promise<Reader> {
  const recipient = await deriveRecipient(identity);
  const decrypter = await createDecrypter([identity]);
  async function tryDecrypt(bytes: Buffer): Promise<Buffer | undefined> {
    try {
      return Buffer.from(await decrypter.decrypt(await removeArmor(bytes)));
    } catch (error) {
      if (errorMessage(error).startsWith('no identity matched')) return undefined;
      throw error;
    }
  }
  return { recipient, decrypt: memoize(tryDecrypt, (bytes) => bytes.toString('latin1'), Infinity) };
}

const getReaderLoader = wholeRunState(() => memoize(createReader, (identity) => reveal(identity), Infinity));

const loadReaders = (identities: readonly Secret<string>[]): Promise<readonly Reader[]> =>
  Promise.all(identities.map((identity) => getReaderLoader()(identity)));

/**
 * Decrypts an age file, or returns undefined if no identity matches.
 * @throws Error if an identity is invalid or the file is damaged
 */
export async function decrypt(bytes: Buffer, identities: readonly Secret<string>[]): Promise<Buffer | undefined> {
  for (const reader of await loadReaders(identities)) {
    const plain = await reader.decrypt(bytes);
    if (plain !== undefined) return plain;
  }
  return undefined;
}

/** Returns the public keys of the identities. @throws Error if one is invalid */
export const listRecipients = async (identities: readonly Secret<string>[]): Promise<readonly string[]> =>
  (await loadReaders(identities)).map(({ recipient }) => recipient);

/** All that can be known about the readers of a ciphertext. */
export interface KnownReaders {
  readonly count: number;
  /** The public keys of the user's identities that decrypt it. */
  readonly own: readonly string[];
  /** Those of the user's other identities. */
  readonly excluded: readonly string[];
}

/** Tries each identity on a valid age file. */
export async function inspectReaders(bytes: Buffer, identities: readonly Secret<string>[]): Promise<KnownReaders> {
  const own = new Set<string>();
  const excluded = new Set<string>();
  for (const reader of await loadReaders(identities)) {
    const plain = await reader.decrypt(bytes).catch(() => undefined);
    (plain === undefined ? excluded : own).add(reader.recipient);
  }
  return { count: await countRecipients(bytes), own: [...own], excluded: [...excluded] };
}

/** Encrypts text to an armored age file. @throws Error if a recipient is invalid */
export async function encrypt(text: Secret<string>, recipients: readonly string[]): Promise<string> {
  const { armor } = await loadAge();
  return armor.encode(await (await createEncrypter(recipients)).encrypt(reveal(text)));
}

type Bytes = ReadableStream<Uint8Array>;

/** Encrypts a stream to a binary age file, for data that does not fit in memory. */
export const encryptStream = async (bytes: Bytes, recipients: readonly string[]): Promise<Bytes> =>
  (await createEncrypter(recipients)).encrypt(bytes);

/** Decrypts the output of `encryptStream`. The stream can fail midway, and its earlier output must then be discarded. */
export const decryptStream = async (bytes: Bytes, identities: readonly Secret<string>[]): Promise<Bytes> =>
  (await createDecrypter(identities)).decrypt(bytes);

export async function isValidRecipient(recipient: string): Promise<boolean> {
  const encrypter = await createEncrypter([]);
  try {
    encrypter.addRecipient(recipient);
    return true;
  } catch {
    return false;
  }
}

/** Returns the public key of an identity. @throws Error if the identity is invalid */
export async function deriveRecipient(identity: Secret<string>): Promise<string> {
  const { identityToRecipient } = await loadAge();
  return identityToRecipient(reveal(identity));
}

/** Generates an X25519 identity (`AGE-SECRET-KEY-1…`). A post-quantum one could not join a list of such keys. */
export async function generateIdentity(): Promise<Secret<string>> {
  const { generateX25519Identity } = await loadAge();
  return secret(await generateX25519Identity());
}

/** Whether standard input is a terminal. */
export const hasTerminal = (): boolean => ownsProcess() && isatty(0);

/** Reads one line from the terminal without echo. @throws Interrupted on Ctrl-C or at the end of input */
export function promptSecret(prompt: string): Promise<Secret<string>> {
  // readline echoes input to its output stream, so that stream discards everything and the prompt is written directly.
  const discard = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = createInterface({ input: process.stdin, output: discard, terminal: true, historySize: 0 });
  process.stderr.write(prompt);
  return new Promise((resolve, reject) => {
    let answer: Secret<string> | undefined;
    terminal.on('line', (line) => {
      answer = secret(line);
      terminal.close();
    });
    terminal.on('SIGINT', () => terminal.close());
    terminal.on('close', () => {
      process.stderr.write('\n');
      if (answer === undefined) reject(interrupted('interrupted by the user', { touched: false }));
      else resolve(answer);
    });
  });
}
