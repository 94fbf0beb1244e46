import { createHmac, createPrivateKey, hash, type KeyObject, sign } from 'node:crypto';
import type { ParsedKey } from 'ssh2';
import { memoize } from '../../core/memoize.ts';
import { tryReadFile } from '../../core/paths.ts';
import { reveal, type Secret } from '../../core/secret.ts';

/** Encrypted PEM keys have a header. The OpenSSH format (PROTOCOL.key) names a cipher, `none` if unencrypted. */
export function isEncrypted(text: string): boolean {
  if (/^Proc-Type: 4,ENCRYPTED|BEGIN ENCRYPTED PRIVATE KEY/m.test(text)) return true;
  const [cipher] = parseOpenSshFields(text);
  return cipher !== undefined && cipher.toString('latin1') !== 'none';
}

interface KeyText {
  readonly text: Buffer;
  readonly passphrase: Secret<string> | undefined;
}

/**
 * Parses a private key, or returns an Error if it is invalid or the passphrase is wrong. Memoized across hosts, because
 * decryption (bcrypt_pbkdf) is slow by design and blocks the event loop.
 */
export const parsePrivateKey: (key: KeyText) => Promise<ParsedKey | Error> = memoize(
  async ({ text, passphrase }) => {
    // ssh2 reports this cipher as a wrong passphrase.
    const [cipher] = parseOpenSshFields(text.toString('latin1'));
    if (cipher?.includes('chacha20') === true) return new Error('Unsupported cipher');
    const { default: ssh2 } = await import('ssh2');
    const phrase = passphrase && reveal(passphrase);
    const converted = isPkcs8(text) ? convertPkcs8(text, phrase) : text;
    const key = converted instanceof Error ? converted : ssh2.utils.parseKey(converted, phrase);
    return key instanceof Error ? key : withCachedSigner(key);
  },
  ({ text, passphrase }) =>
    passphrase === undefined
      ? hash('sha256', text)
      : createHmac('sha256', text).update(reveal(passphrase)).digest('hex'),
);

/** ssh2 makes OpenSSL parse the key for every signature, which takes ten times as long as an Ed25519 signature. */
function withCachedSigner(key: ParsedKey): ParsedKey {
  if (key.type !== 'ssh-ed25519' || !key.isPrivateKey()) return key;
  const keyObject = createPrivateKey(key.getPrivatePEM());
  return Object.assign(key, { sign: (data: Buffer) => sign(null, data, keyObject) });
}

/** Whether ssh2 rejected a key for its type (FIDO), which it reads after decrypting, or for its cipher. */
export const isUnsupportedKey = ({ message }: Error): boolean =>
  /^Unsupported (OpenSSH private key type|cipher|kdf)/.test(message);

export async function canDecryptKey(text: Buffer, passphrase: Secret<string>): Promise<boolean> {
  const key = await parsePrivateKey({ text, passphrase });
  return !(key instanceof Error) || isUnsupportedKey(key);
}

/**
 * Returns the public key in base64, as the agent lists it, without needing the passphrase. The file may be the public
 * key itself. The OpenSSH format stores it unencrypted; other formats need the file `KEY.pub`.
 */
export async function readPublicKey(file: string, text: string): Promise<string | undefined> {
  const parseLine = (line: string): string | undefined => /^\S+[ \t]+(AAAA[\w+/=]+)/.exec(line)?.[1];
  const own = parseOpenSshFields(text)[3]?.toString('base64') ?? parseLine(text);
  return own ?? parseLine(tryReadFile(`${file}.pub`)?.toString('latin1') ?? '');
}

/** Returns the cipher, KDF, KDF options and public key, skipping the key count (always 1); see PROTOCOL.key. */
function parseOpenSshFields(text: string): readonly Buffer[] {
  const body = /BEGIN OPENSSH PRIVATE KEY-+([A-Za-z0-9+/=\s]+)-/.exec(text)?.[1];
  if (body === undefined) return [];
  const bytes = Buffer.from(body, 'base64');
  const fields: Buffer[] = [];
  let offset = 'openssh-key-v1\0'.length;
  for (let i = 0; i < 4; i++) {
    if (i === 3) offset += 4;
    // A truncated key has fewer fields.
    if (offset + 4 > bytes.length) break;
    const length = bytes.readUInt32BE(offset);
    fields.push(bytes.subarray(offset + 4, offset + 4 + length));
    offset += 4 + length;
  }
  return fields;
}

const isPkcs8 = (text: Buffer): boolean => /-BEGIN (ENCRYPTED )?PRIVATE KEY-/.test(text.toString('latin1'));

/** Converts a PKCS#8 key, as `openssl genpkey` writes it, to an unencrypted format that ssh2 reads. */
function convertPkcs8(text: Buffer, passphrase: string | undefined): string | Error {
  try {
    const key = createPrivateKey({ key: text, passphrase: passphrase ?? '' });
    if (key.asymmetricKeyType === 'ed25519') return toOpenSshFormat(key);
    return key.export({ format: 'pem', type: key.asymmetricKeyType === 'ec' ? 'sec1' : 'pkcs1' });
  } catch (cause) {
    return new Error('invalid PKCS#8 key', { cause });
  }
}

/** Ed25519 has no traditional PEM format. See PROTOCOL.key. */
function toOpenSshFormat(key: KeyObject): string {
  const { d = '', x = '' } = key.export({ format: 'jwk' });
  const [seed, point] = [Buffer.from(d, 'base64url'), Buffer.from(x, 'base64url')];
  const publicKey = encodeStrings('ssh-ed25519', point);
  const fields = Buffer.concat([Buffer.alloc(8), publicKey, encodeStrings(Buffer.concat([seed, point]), '')]);
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7]).subarray(0, (8 - (fields.length % 8)) % 8);
  const body = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    encodeStrings('none', 'none', ''),
    encodeUint32(1),
    encodeStrings(publicKey, Buffer.concat([fields, padding])),
  ]);
  const label = 'OPENSSH PRIVATE KEY';
  return `-----BEGIN ${label}-----\n${body.toString('base64')}\n-----END ${label}-----\n`;
}

const encodeStrings = (...values: readonly (Buffer | string)[]): Buffer =>
  Buffer.concat(values.flatMap((value) => [encodeUint32(value.length), Buffer.from(value)]));

function encodeUint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
