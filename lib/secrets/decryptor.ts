import { asKonvergeError, errorMessage } from '../core/errors.ts';
import { composedSecret, type Secret, secret } from '../core/secret.ts';
import { decodeText } from '../core/text.ts';
import { decrypt, deriveRecipient } from './age.ts';
import { type Environment, findIdentities, isIdentityConfigured } from './identity.ts';

/** The plain text, or the reason why decryption failed. */
export type DecryptResult =
  | { readonly text: Secret<string> }
  | {
      readonly text?: undefined;
      readonly problem: string;
      readonly fix: string;
      /** Set if the only problem is that the user lacks the key: the public keys that the user does have. */
      readonly ownKeys?: readonly string[];
    };

/** Decrypts a `value`, which is one secret, or a `file`, which is text that contains secrets. */
export type Decryptor = (age: Buffer, kind: 'value' | 'file') => Promise<DecryptResult>;

/** Creates a decryptor that loads the identities on first use and never rejects. */
export function createDecryptor(env: Environment): Decryptor {
  let identities: readonly Secret<string>[] | undefined;
  return async (age, kind) => {
    try {
      identities ??= findIdentities(env);
    } catch (error) {
      const { message, details } = asKonvergeError(error);
      return {
        problem: `is encrypted, but ${message}`,
        fix: details.fix ?? '',
        ...(!isIdentityConfigured(env) && { ownKeys: [] }),
      };
    }
    try {
      const bytes = await decrypt(age, identities);
      if (kind === 'value') return { text: secret(bytes.toString('utf8')) };
      const decoded = decodeText(bytes);
      if (decoded.text !== undefined) return { text: composedSecret(decoded.text) };
      return { problem: `when decrypted, ${decoded.problem}`, fix: `decrypt it, ${decoded.fix}, and encrypt it again` };
    } catch (error) {
      return describeFailure(errorMessage(error), identities);
    }
  };
}

async function describeFailure(message: string, identities: readonly Secret<string>[]): Promise<DecryptResult> {
  if (message.startsWith('no identity matched')) {
    return {
      problem: 'is not encrypted for your age identity',
      fix: 'ask one of its recipients to add your public key to .age-recipients and run `npx konverge secrets rekey`',
      ownKeys: await Promise.all(identities.map(deriveRecipient)),
    };
  }
  return {
    problem: `cannot be decrypted: ${message}`,
    fix: 'encrypt it again with `npx konverge secrets encrypt`; the data is damaged or truncated',
  };
}
