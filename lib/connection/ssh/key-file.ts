import { createHmac, createPrivateKey, sign } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { ParsedKey } from 'ssh2';
import { memoize } from '../../core/memoize.ts';
import { reveal, type Secret } from '../../core/secret.ts';

/** PEM says it in words; the OpenSSH format (PROTOCOL.key) names its cipher after the magic: `none` or another. */
export function isEncrypted(text: string): boolean {
  if (/^Proc-Type: 4,ENCRYPTED|BEGIN ENCRYPTED PRIVATE KEY/m.test(text)) return true;
  const [cipher] = openSshFields(text);
  return cipher !== undefined && cipher.toString('latin1') !== 'none';
}

interface KeyText {
  readonly text: Buffer;
  readonly passphrase: Secret<string> | undefined;
}

/**
 * The private key, ready to sign with; an Error = it is none, or the passphrase does not open it. Once for all hosts: to open a key is
 * made to take long (bcrypt_pbkdf), and the event loop stands still meanwhile.
 */
export const parsePrivateKey: (key: KeyText) => Promise<ParsedKey | Error> = memoize(
  async ({ text, passphrase }) => {
    const { default: ssh2 } = await import('ssh2');
    const key = ssh2.utils.parseKey(text, passphrase && reveal(passphrase));
    return key instanceof Error ? key : readyToSign(key);
  },
  ({ text, passphrase }) =>
    createHmac('sha256', text)
      .update(passphrase === undefined ? '' : reveal(passphrase))
      .digest('hex'),
);

/** ssh2 has OpenSSL read the key anew for each signature, which takes ten times as long as one of Ed25519 does. */
function readyToSign(key: ParsedKey): ParsedKey {
  if (key.type !== 'ssh-ed25519' || !key.isPrivateKey()) return key;
  const read = createPrivateKey(key.getPrivatePEM());
  return Object.assign(key, { sign: (data: Buffer) => sign(null, data, read) });
}

/** Whether the private key can be read with this passphrase. */
export const canDecryptKey = async (text: Buffer, passphrase: Secret<string>): Promise<boolean> =>
  !((await parsePrivateKey({ text, passphrase })) instanceof Error);

/**
 * The public half of a private key as the agent lists it (base64), without the passphrase: OpenSSH's own format has it in
 * clear, of others there is the file `KEY.pub`.
 */
export async function readPublicKey(file: string, text: string): Promise<string | undefined> {
  const blob = openSshFields(text)[3];
  if (blob !== undefined) return blob.toString('base64');
  const line = await readFile(`${file}.pub`, 'utf8').catch(() => '');
  return line.split(' ')[1];
}

/** OpenSSH PROTOCOL.key: cipher, kdf, its options, and (after the number of keys, always 1) the public key. */
function openSshFields(text: string): readonly Buffer[] {
  const body = /BEGIN OPENSSH PRIVATE KEY-+([A-Za-z0-9+/=\s]+)-/.exec(text)?.[1];
  if (body === undefined) return [];
  const bytes = Buffer.from(body, 'base64');
  const fields: Buffer[] = [];
  let at = 'openssh-key-v1\0'.length;
  for (let i = 0; i < 4; i++) {
    if (i === 3) at += 4;
    // A key that was cut short has fewer.
    if (at + 4 > bytes.length) break;
    const length = bytes.readUInt32BE(at);
    fields.push(bytes.subarray(at + 4, at + 4 + length));
    at += 4 + length;
  }
  return fields;
}
