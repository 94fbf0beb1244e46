import { reveal, secret } from '../../lib/core/secret.ts';
import { deriveRecipient, encrypt, generateIdentity } from '../../lib/secrets/age.ts';

export interface Identity {
  /** The private key, `AGE-SECRET-KEY-1…`. */
  readonly key: string;
  /** The public key, `age1…`. */
  readonly recipient: string;
  /** Encrypts `text` for this identity, armored. */
  readonly encrypt: (text: string) => Promise<string>;
}

export async function createTestIdentity(): Promise<Identity> {
  const identity = await generateIdentity();
  const recipient = await deriveRecipient(identity);
  return { key: reveal(identity), recipient, encrypt: (text) => encrypt(secret(text), [recipient]) };
}

/** Formats `armored` as an indented `!age` block. */
export const ageBlock = (armored: string, indent = 2): string =>
  `!age |\n${armored
    .trimEnd()
    .split('\n')
    .map((line) => ' '.repeat(indent) + line)
    .join('\n')}\n`;
