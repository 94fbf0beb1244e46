// Keeps the mask of a secret, which `${secret}` and JSON.stringify produce, from being sent to a host as the value.

import { badInput } from './errors.ts';
import { isObject } from './objects.ts';
import { convertedSecret, isSecret, reveal } from './secret.ts';
import { buildSecretMatchers, type SecretMatcher } from './secret-encodings.ts';

const matchers = buildSecretMatchers(convertedSecret);
/** Finds a superset. The first matcher has no anchor and is slow to compile, so here it has only the last character. */
const prefilter = [...buildSecretMatchers(convertedSecret.slice(-1)).slice(0, 1), ...matchers.slice(1)];

/** Searches text in the encodings that `redact` knows, bytes, the content of secrets, and lists and maps of these. */
function hasMask(value: unknown): boolean {
  if (typeof value === 'string') {
    const isFound = ({ anchors, pattern }: SecretMatcher): boolean =>
      anchors.some((anchor) => value.includes(anchor)) && value.search(pattern()) !== -1;
    return prefilter.some(isFound) && matchers.some(isFound);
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
