// Finds the mask of a secret, which `${secret}` and JSON.stringify produce, in data that is sent to a host.

import { badInput } from './errors.ts';
import { isObject } from './objects.ts';
import { hasConvertedSecret, isSecret, mask, redact, reportedTexts, reveal } from './secret.ts';
import { buildSecretMatchers, type SecretMatcher } from './secret-encodings.ts';
import { warn } from './warning.ts';

const matchers = buildSecretMatchers(mask);
/** Finds a superset. The first matcher has no anchor and is slow to compile, so here it has only one character. */
const prefilter = [...buildSecretMatchers(mask.slice(-1)).slice(0, 1), ...matchers.slice(1)];

/** Searches text in the encodings that `redact` knows, bytes, the content of secrets, and lists and maps of these. */
function listMaskedTexts(value: unknown): readonly string[] {
  // Before the first conversion, bullets can only be the user's own text.
  if (!hasConvertedSecret()) return [];
  if (typeof value === 'string') {
    const isFound = ({ anchors, pattern }: SecretMatcher): boolean =>
      anchors.some((anchor) => value.includes(anchor)) && value.search(pattern()) !== -1;
    return prefilter.some(isFound) && matchers.some(isFound) ? [value] : [];
  }
  if (isSecret(value)) return listMaskedTexts(reveal(value));
  if (Buffer.isBuffer(value)) return value.includes(mask) ? [value.toString()] : [];
  if (Array.isArray(value)) return value.flatMap(listMaskedTexts);
  return isObject(value) ? Object.entries(value).flatMap(listMaskedTexts) : [];
}

const problem = 'contains the mask of a secret instead of its value';
const defaultFix =
  'do not put a Secret in a plain string or JSON.stringify: write secretText`PASSWORD=${password}` or use ' +
  'secretTemplate, and pass the result to an option that takes a Secret, such as content, stdin or env';

/** For a value that cannot work with a mask, such as a password. @throws BadInput if a secret in it was converted to a string */
export function assertNoMask(what: string, value: unknown, fix = defaultFix): void {
  if (listMaskedTexts(value).length > 0) throw badInput(`${what} ${problem}`, { fix });
}

/** For free text, in which a mask may be intended, as in a dump of the vars. */
export function warnOfMask(what: string, value: unknown, fix = defaultFix): void {
  const texts = listMaskedTexts(value).filter((text) => !reportedTexts.has(text));
  for (const text of texts) reportedTexts.add(text);
  if (texts.length > 0) warn(`${redact(what)} ${problem}; if the host needs the value, ${fix}`);
}
