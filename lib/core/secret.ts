import { inspect } from 'node:util';
import { clearConversions, convertToJson, convertToText, mask, toPlainMasks } from './secret-conversions.ts';
import { buildSecretMatchers, type SecretMatcher } from './secret-encodings.ts';
import { visibleText } from './terminal.ts';
import { hasUrlCredentials, isToken, maskUrlCredentials, parseUrlCredentials } from './url-credentials.ts';

/** Masking shorter values would hide unrelated text throughout the output. `createShortSecretMask` covers them. */
const minRedactedLength = 6;

const values = new WeakMap<object, unknown>();
const refusals = new WeakMap<object, () => never>();
let matchers: SecretMatcher[] = [];
let areMatchersSorted = true;
const registered = new Set<string>();
/** Finds each shorter secret as a whole word. */
const shortPatterns = new Map<string, RegExp>();
const wholeValues = new Set<string>();

declare const secretBrand: unique symbol;

/** A value that prints, serialises and inspects as a mask. Only `reveal` returns its content. */
export interface Secret<T> {
  readonly [secretBrand]: T;
}

/** Wraps a value as a secret. From then on, `redact` also masks it in any text. */
export function secret<T>(value: T): Secret<T> {
  if (typeof value === 'string') register(value);
  return wrap(value);
}

/** Wraps text that contains secrets. `redact` masks only the embedded secrets, not the other lines. */
export function composedSecret(text: string): Secret<string> {
  return wrap(text);
}

/** Returns a secret without a value, so that no substitute can be sent or stored. `reveal` calls `refuse`. */
export function unavailableSecret(refuse: () => never): Secret<string> {
  const hidden = wrap('');
  refusals.set(hidden, refuse);
  return hidden;
}

export const isUnavailableSecret = (value: unknown): value is Secret<string> => isSecret(value) && refusals.has(value);

/**
 * A template tag for text that contains secrets: secretText`PASSWORD=${password}`. Nothing is quoted or escaped.
 * @throws TypeError for a missing value that escaped the type check
 */
export function secretText(
  parts: TemplateStringsArray,
  ...inserted: readonly (string | number | Secret<string | number>)[]
): Secret<string> {
  const texts = inserted.map((value, i) => {
    const plain: unknown = isSecret(value) ? reveal(value) : value;
    if (typeof plain === 'string' || Number.isFinite(plain)) return String(plain);
    throw new TypeError(`secretText: value ${i + 1} is not a string, a number or a secret of one`);
  });
  return composedSecret(String.raw({ raw: parts }, ...texts));
}

/** Makes `redact` mask the password of a URL also where it appears alone or encoded, as in an HTTP header. */
export function registerUrlPassword(url: string): void {
  const credentials = parseUrlCredentials(url);
  if (credentials === undefined) return;
  register(credentials.password);
  // Masking an ordinary user name would hide unrelated text.
  if (isToken(credentials)) register(credentials.user);
}

/** Returns the options of a file with this text: secret and readable only by root if a URL in it has credentials. */
export const protectUrlCredentials = (
  text: string,
): { readonly content: string } | { readonly content: Secret<string>; readonly mode: number } =>
  hasUrlCredentials(text) ? { content: composedSecret(text), mode: 0o600 } : { content: text };

function wrap<T>(value: T): Secret<T> {
  const hidden = { toString: convertToText, toJSON: convertToJson, [inspect.custom]: () => mask };
  const wrapper: object = Object.freeze(hidden);
  values.set(wrapper, value);
  if (!isSecret<T>(wrapper)) throw new TypeError('internal error: a secret was not stored');
  return wrapper;
}

export function isSecret<T = unknown>(value: unknown): value is Secret<T> {
  return typeof value === 'object' && value !== null && values.has(value);
}

/** Returns the plain value. Use it only to pass the value to stdin, an upload or a key exchange. */
export function reveal<T>(hidden: Secret<T>): T;
export function reveal(hidden: Secret<unknown>): unknown {
  refusals.get(hidden)?.();
  return values.get(hidden);
}

/**
 * Masks every known secret in `text`, in any supported encoding, and the credentials of every URL. This is the last
 * defence against remote programs that print secrets. If terminal codes inside a secret prevent a match, the codes are
 * stripped from the text.
 */
export function redact(text: string): string {
  const clean = maskSecrets(text);
  const visible = visibleText(clean);
  if (visible === undefined) return clean;
  const cleanVisible = maskSecrets(visible);
  return cleanVisible === visible ? clean : cleanVisible;
}

/** A larger input is a program or an archive. */
const maxSearchedBytes = 1024 * 1024;

/**
 * Returns a function that masks the secrets which are too short for `redact`, in the output of a script. It masks only
 * whole words, and only the secrets in the script's `inputs`, so that `1` or `yes` stays readable elsewhere.
 */
export function createShortSecretMask(inputs: readonly unknown[]): (output: string) => string {
  const texts = (shortPatterns.size === 0 ? [] : inputs).flatMap((input) => {
    if (isSecret(input)) return String(reveal(input));
    return Buffer.isBuffer(input) && input.length <= maxSearchedBytes ? input.toString() : [];
  });
  const received = [...shortPatterns]
    .toSorted(([a], [b]) => b.length - a.length)
    .flatMap(([, pattern]) => (texts.some((text) => text.search(pattern) !== -1) ? pattern : []));

  // The long secrets go first, because one may contain a short one.
  return (output) =>
    received.length === 0 ? output : received.reduce((text, pattern) => text.replaceAll(pattern, mask), redact(output));
}

const toWordPattern = (text: string): RegExp =>
  new RegExp(`(?<![\\p{L}\\p{N}])${RegExp.escape(text)}(?![\\p{L}\\p{N}])`, 'gu');

/** Longest first, so that a secret that contains another one is masked completely. */
function listMatchers(): readonly SecretMatcher[] {
  if (!areMatchersSorted) matchers.sort((a, b) => b.length - a.length);
  areMatchersSorted = true;
  return matchers;
}

function maskSecrets(text: string): string {
  let clean = toPlainMasks(maskJsonExcerpts(text));
  for (const { anchors, pattern } of listMatchers()) {
    if (anchors.some((anchor) => clean.includes(anchor))) clean = clean.replaceAll(pattern(), mask);
  }
  return maskUrlCredentials(clean, mask);
}

/** An error of `JSON.parse` quotes about 20 characters of its input. No matcher would find such a part of a secret. */
function maskJsonExcerpts(text: string): string {
  const ending = ' is not valid JSON';
  if (registered.size === 0 || !text.includes(ending)) return text;
  return text.replaceAll(/Unexpected token '[^]', (?:\.{3})?"[^]{0,40}?"(?:\.{3})? is not valid JSON/g, mask + ending);
}

/** Stops masking the secrets created so far. For processes that perform several unrelated runs. */
export function clearKnownSecrets(): void {
  matchers = [];
  registered.clear();
  shortPatterns.clear();
  wholeValues.clear();
  clearConversions();
}

/** A secret such as `postgres` is also the name of a user or program, so text that has it proves nothing. */
const mayBeName = /^[a-z]{0,10}$/;

/** Whether the text has the whole value of a known secret, other than as a part of a word. */
export const containsSecret = (text: string): boolean => [...wholeValues].some((value) => containsWord(text, value));

function containsWord(text: string, word: string): boolean {
  for (let at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
    if (!/[a-z\d]/i.test(text.charAt(at - 1) + text.charAt(at + word.length))) return true;
  }
  return false;
}

function register(value: string): void {
  const whole = value.trim();
  if (whole !== '' && whole.length < minRedactedLength) shortPatterns.set(whole, toWordPattern(whole));
  if (whole.length >= minRedactedLength && !mayBeName.test(whole)) wholeValues.add(whole);

  const candidates = [value, ...value.split('\n')].flatMap((line) => [line.trim(), (visibleText(line) ?? line).trim()]);
  const added = [...new Set(candidates)].filter((line) => line.length >= minRedactedLength && !registered.has(line));
  for (const line of added) registered.add(line);
  for (const matcher of added.flatMap(buildSecretMatchers)) matchers.push(matcher);
  if (added.length > 0) areMatchersSorted = false;
}
