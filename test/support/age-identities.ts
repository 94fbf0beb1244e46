import { reveal, secret } from '../../lib/core/secret.ts';
import { deriveRecipient, encrypt, generateIdentity } from '../../lib/secrets/age.ts';

export interface Identity {
  /** `AGE-SECRET-KEY-1…` */
  readonly key: string;
  /** `age1…` */
  readonly recipient: string;
  /** `text` for this identity, armored */
  readonly encrypt: (text: string) => Promise<string>;
}

export async function createTestIdentity(): Promise<Identity> {
  const made = await generateIdentity();
  const recipient = await deriveRecipient(made);
  return { key: reveal(made), recipient, encrypt: (text) => encrypt(secret(text), [recipient]) };
}

/** `armored` as the value of a YAML key at this depth. */
export const ageBlock = (armored: string, indent = 2): string =>
  `!age |\n${armored
    .trimEnd()
    .split('\n')
    .map((line) => ' '.repeat(indent) + line)
    .join('\n')}\n`;
