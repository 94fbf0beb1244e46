// Keeps the mask of a secret, which `${secret}` and JSON.stringify produce, from being sent to a host as the value.

import { badInput } from './errors.ts';
import { isObject } from './objects.ts';
import { convertedSecret, isSecret, reveal } from './secret.ts';
import { buildSecretMatchers } from './secret-encodings.ts';

const matchers = buildSecretMatchers(convertedSecret);

/** Searches text in the encodings that `redact` knows, bytes, the content of secrets, and lists and maps of these. */
function hasMask(value: unknown): boolean {
  if (typeof value === 'string') {
    return matchers.some(
      ({ anchors, pattern }) => anchors.some((anchor) => value.includes(anchor)) && value.search(pattern()) !== -1,
    );
  }
  if (isSecret(value)) return hasMask(reveal(value));
  if (Buffer.isBuffer(value)) return value.includes(convertedSecret);
  if (Array.isArray(value)) return value.some(hasMask);
  return isObject(value) && Object.entries(value).some(hasMask);
}

const defaultFix =
  'do not put a Secret in a plain string or JSON.stringify: write secretText`PASSWORD=${password}` or use ' +
  'secretTemplate, and pass the result to an option that takes a Secret, such as content, stdin or env';

/** Call it where a value becomes data for a host. @throws BadInput if a secret in it was converted to a string */
export function assertNoMask(what: string, value: unknown, fix = defaultFix): void {
  if (hasMask(value)) throw badInput(`${what} contains the mask of a secret instead of its value`, { fix });
}
