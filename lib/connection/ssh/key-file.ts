import { createHmac, createPrivateKey, sign } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { ParsedKey } from 'ssh2';
import { memoize } from '../../core/memoize.ts';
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
    const { default: ssh2 } = await import('ssh2');
    const key = ssh2.utils.parseKey(text, passphrase && reveal(passphrase));
    return key instanceof Error ? key : withCachedSigner(key);
  },
  ({ text, passphrase }) =>
    createHmac('sha256', text)
      .update(passphrase === undefined ? '' : reveal(passphrase))
      .digest('hex'),
);

/** ssh2 makes OpenSSL parse the key for every signature, which takes ten times as long as an Ed25519 signature. */
function withCachedSigner(key: ParsedKey): ParsedKey {
  if (key.type !== 'ssh-ed25519' || !key.isPrivateKey()) return key;
  const keyObject = createPrivateKey(key.getPrivatePEM());
  return Object.assign(key, { sign: (data: Buffer) => sign(null, data, keyObject) });
}

export const canDecryptKey = async (text: Buffer, passphrase: Secret<string>): Promise<boolean> =>
  !((await parsePrivateKey({ text, passphrase })) instanceof Error);

/**
 * Returns the public key in base64, as the agent lists it, without needing the passphrase. The OpenSSH format stores it
 * unencrypted; other formats need the file `KEY.pub`.
 */
export async function readPublicKey(file: string, text: string): Promise<string | undefined> {
  const blob = parseOpenSshFields(text)[3];
  if (blob !== undefined) return blob.toString('base64');
  const line = await readFile(`${file}.pub`, 'utf8').catch(() => '');
  return line.split(' ')[1];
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
