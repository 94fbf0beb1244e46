import type { Decryptor, DecryptResult } from '../secrets/decryptor.ts';

/** Returns what has been decrypted so far, or undefined if the ciphertext is still pending. */
export type PlaintextLookup = (...args: Parameters<Decryptor>) => DecryptResult | undefined;

/**
 * Lets synchronous code read encrypted vars. `read` runs again after each round of decryption: once without secrets, and
 * at most three times, for an encrypted value in an encrypted file.
 */
export async function withDecryption<T>(decrypt: Decryptor, read: (lookUp: PlaintextLookup) => T): Promise<T> {
  const results = new Map<string, DecryptResult>();
  for (;;) {
    const pending = new Map<string, Parameters<Decryptor>>();
    const value = read((age, kind) => {
      const key = `${kind} ${age.toString('latin1')}`;
      if (!results.has(key)) pending.set(key, [age, kind]);
      return results.get(key);
    });
    if (pending.size === 0) return value;
    for (const [key, args] of pending) results.set(key, await decrypt(...args));
  }
}
