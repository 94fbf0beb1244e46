// Keeps the mask of a secret, which `${secret}` and JSON.stringify produce, from being sent to a host as the value.

import { getHashes, hash } from 'node:crypto';
import { badInput } from './errors.ts';
import { fault, reportFault } from './faults.ts';
import { isObject } from './objects.ts';
import { isSecret, isUnavailableSecret, reveal, type Secret } from './secret.ts';
import {
  type ConversionKind,
  hasConverted,
  markedMasks,
  mask,
  takeOrigin,
  takePendingLines,
  toPlainMasks,
} from './secret-conversions.ts';
import { buildSecretMatchers, type SecretMatcher } from './secret-encodings.ts';
import { findCurrentLine } from './stack.ts';

/** Returns the mask `•••••` in a form that may be sent to a host. In text, it accepts the masks that are there. */
export function masked(value: Secret<unknown> | string): string;
/**
 * Returns a copy of the data with `•••••` in place of each secret. Without it, a mask is refused on its way to a host.
 * @example
 * ```ts
 * const settings = { port: 80, password: secret('example') };
 * await ensure(file('/etc/shop/settings.json', { content: JSON.stringify(masked(settings)) }));
 * ```
 */
export function masked(value: unknown): unknown;
export function masked(value: unknown): unknown {
  if (isSecret(value)) return mask;
  if (typeof value === 'string') return toPlainMasks(value);
  if (Array.isArray(value)) return value.map((item) => masked(item));
  if (!isObject(value) || 'toJSON' in value || Symbol.iterator in value) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, masked(item)]));
}

/** Calls `visit` with the text and the bytes in a value: also in secrets, in lists, and in the keys and values of maps. */
export function forEachText(value: unknown, visit: (text: string | Buffer) => void, seen?: Set<object>): void {
  if (typeof value === 'string' || Buffer.isBuffer(value)) return visit(value);
  if (!isObject(value) || ArrayBuffer.isView(value) || isUnavailableSecret(value) || seen?.has(value) === true) return;
  const parts: readonly unknown[] = isSecret(value) ? [reveal(value)] : Object.entries(value).flat();
  const visited = (seen ?? new Set<object>()).add(value);
  for (const part of parts) forEachText(part, visit, visited);
}

const defaultFix =
  'do not put a Secret in a plain string or JSON.stringify: write secretText`PASSWORD=${password}` or use ' +
  'secretTemplate, and pass the result to an option that takes a Secret, such as content, stdin or env';

const conversionKinds = ['text', 'dump'] as const;

const detectorOf = (kind: (typeof conversionKinds)[number]): ((text: string | Buffer) => boolean) =>
  detectors.getOrInsertComputed(kind, () => createDetector(kind));

/** Whether `assertNoMask` would throw. */
export const containsMask = (text: Buffer): boolean =>
  conversionKinds.some((kind) => hasConverted(kind) && detectorOf(kind)(text));

/** @throws BadInput if the value holds the mask of a secret */
export function assertNoMask(what: string, value: unknown, fix = defaultFix): void {
  for (const kind of conversionKinds) {
    if (!hasConverted(kind)) continue;
    const hasMask = detectorOf(kind);
    forEachText(value, (text) => {
      if (!hasMask(text)) return;
      const origin = takeOrigin(kind);
      const where = origin === undefined ? '' : ` (converted to text at ${origin})`;
      const at = findCurrentLine() ?? origin;
      throw badInput(`${what} contains the mask of a secret instead of its value${where}`, {
        fix: `${fix}; if you mean the mask, write masked(value)`,
        ...(at !== undefined && { place: { at } }),
      });
    });
  }
}

type Detector = (text: string | Buffer) => boolean;

const detectors = new Map<ConversionKind, Detector>();

/** Finds the mask in the encodings that `redact` knows, in hex and UTF-16, and by its unsalted digests. */
function createDetector(kind: ConversionKind): Detector {
  const marked = markedMasks[kind];
  const matchers = buildSecretMatchers(marked);
  // This finds a superset. The first matcher has no anchor and is slow to compile, so here it has only one character.
  const prefilter = [...buildSecretMatchers(marked.slice(-1)).slice(0, 1), ...matchers.slice(1)];
  const digests = kind === 'text' ? listDigests(marked) : [];
  const forms = [Buffer.from(marked), ...digests].flatMap(listTextForms);
  const bytes = [Buffer.from(marked), Buffer.from(marked, 'utf16le'), ...digests];
  const isInText = (text: string): boolean => {
    const isFound = ({ anchors, pattern }: SecretMatcher): boolean =>
      anchors.some((anchor) => text.includes(anchor)) && text.search(pattern()) !== -1;
    return forms.some((form) => text.includes(form)) || (prefilter.some(isFound) && matchers.some(isFound));
  };
  return (text) =>
    typeof text === 'string'
      ? isInText(text)
      : bytes.some((form) => text.includes(form)) || (text.length <= maxDecodedBytes && isInText(text.toString()));
}

/** A larger Buffer is a program or an archive, and is searched only for the mask itself. */
const maxDecodedBytes = 1024 * 1024;

const listDigests = (text: string): readonly Buffer[] =>
  ['md5', 'sha1', 'sha256', 'sha384', 'sha512']
    .filter((algorithm) => getHashes().includes(algorithm))
    .map((algorithm) => hash(algorithm, text, 'buffer'));

const listTextForms = (bytes: Buffer): readonly string[] => [
  bytes.toString('hex'),
  bytes.toString('hex').toUpperCase(),
  bytes.toString('base64').replace(/=+$/, ''),
  bytes.toString('base64url'),
];

/** Makes the masks of a dump plain bullets. Any other mask stays, and so does one that has been encoded. */
export const withPlainDumpMasks = (text: string): string => text.replaceAll(markedMasks.dump, mask);

/** For the content of a file that every user may read, where a dump of the vars is meant to have masks. */
export function acceptDump<T>(what: string, content: T | string | Buffer): T | string | Buffer {
  const isText = typeof content === 'string' || Buffer.isBuffer(content);
  if (!isText || !hasConverted('dump') || !content.includes(markedMasks.dump)) return content;
  reportFault(
    fault('secret-as-text', {
      message: `${what} gets the mask of a secret instead of its value`,
      fix: 'if you mean the mask, convert masked(data); if the host needs the value, use jsonKeys, yamlKeys or secretTemplate',
      at: findCurrentLine(),
    }),
  );
  const plain = withPlainDumpMasks(content.toString());
  return typeof content === 'string' ? plain : Buffer.from(plain);
}

/** Reports the masks that have not been seen since their conversion. A salted hash or a part of one cannot be recognized. */
export function reportPendingConversions(): void {
  for (const at of takePendingLines()) {
    reportFault(
      fault('secret-as-text', {
        message: 'a secret is converted to text, which gives its mask instead of its value',
        fix: 'write reveal(value) to hash or cut the value, secretText`…` to send it, or masked(value) to print the mask',
        at,
      }),
    );
  }
}
