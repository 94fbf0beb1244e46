import { existsSync, statSync } from 'node:fs';
import { parse, resolve } from 'node:path';
import { asKonvergeError, errorMessage } from '../core/errors.ts';
import { composedSecret, type Secret, secret } from '../core/secret.ts';
import { decodeText } from '../core/text.ts';
import { quote } from '../script/sh.ts';
import { decrypt, listRecipients } from './age.ts';
import { type Environment, findIdentities, isIdentityConfigured } from './identity.ts';
import { recordCiphertext } from './reader-notes.ts';
import { displayPath, recipientsFile, recipientsFileOf, rekeyPathOf } from './recipients-location.ts';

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

/** Decrypts a `value`, which is one secret, or a `file`, which is text that contains secrets. `source` is its file. */
export type Decryptor = (age: Buffer, kind: 'value' | 'file', source?: string) => Promise<DecryptResult>;

/** Creates a decryptor that loads the identities on first use and never rejects. */
export function createDecryptor(env: Environment): Decryptor {
  let identities: readonly Secret<string>[] | undefined;
  return async (age, kind, source) => {
    try {
      identities ??= findIdentities(env);
    } catch (error) {
      const { message, details } = asKonvergeError(error);
      return {
        problem: `is encrypted, but ${message}`,
        fix: details.fix ?? '',
        ...(!isIdentityConfigured(env) && { ownKeys: [] }),
      };
    } finally {
      if (source !== undefined) recordCiphertext(source, age, identities ?? []);
    }

    try {
      const bytes = await decrypt(age, identities);
      if (bytes === undefined) return await describeMismatch(identities, source);
      if (kind === 'value') return { text: secret(bytes.toString('utf8')) };
      const decoded = decodeText(bytes);
      if (decoded.text !== undefined) return { text: composedSecret(decoded.text) };
      return { problem: `when decrypted, ${decoded.problem}`, fix: `decrypt it, ${decoded.fix}, and encrypt it again` };
    } catch (error) {
      return {
        problem: `cannot be decrypted: ${errorMessage(error)}`,
        fix: 'encrypt it again with `npx konverge secrets encrypt`; the data is damaged or truncated',
      };
    }
  };
}

async function describeMismatch(
  identities: readonly Secret<string>[],
  source: string | undefined,
): Promise<DecryptResult> {
  return {
    problem: 'is not encrypted for your age identity',
    fix: `use the identity of one of its readers, or ask one to ${describeGrant(source)}`,
    ownKeys: await listRecipients(identities),
  };
}

function describeGrant(file: string | undefined): string {
  const general = `add your public key to ${recipientsFile} and run \`npx konverge secrets rekey\``;
  if (file === undefined || !existsSync(file) || !statSync(file).isFile()) return general;

  const list = recipientsFileOf(file, parse(resolve(file)).root);
  if (!existsSync(list)) return general;

  const path = quote(displayPath(rekeyPathOf(file, list)));
  return `add your public key to ${displayPath(list)} and run \`npx konverge secrets rekey ${path}\``;
}
