import { inspect } from 'node:util';
import { buildSecretMatchers, type SecretMatcher } from './secret-encodings.ts';
import { visibleText } from './terminal.ts';

const mask = '•••••';
/** Shorter values would blank out innocent text all over the output. */
const shortestRedacted = 6;

const values = new WeakMap<object, unknown>();
// The longest first: a secret that is a part of another must not leave the rest of that one in sight.
let known: readonly SecretMatcher[] = [];
const remembered = new Set<string>();

declare const secretBrand: unique symbol;

/** A value that prints, serialises and inspects as a mask. Only `reveal` opens it. */
export interface Secret<T> {
  readonly [secretBrand]: T;
}

/** Wraps a value from the moment it exists; from now on `redact` also masks it in any text. */
export function secret<T>(value: T): Secret<T> {
  if (typeof value === 'string') remember(value);
  return hide(value);
}

/** A text that secrets were put into. Only these are masked by `redact`: its other lines say nothing. */
export function composedSecret(text: string): Secret<string> {
  return hide(text);
}

function hide<T>(value: T): Secret<T> {
  const hidden = { toString: () => mask, toJSON: () => mask, [inspect.custom]: () => mask };
  const made: object = Object.freeze(hidden);
  values.set(made, value);
  if (!isSecret<T>(made)) throw new TypeError('unreachable: a secret was not stored');
  return made;
}

export function isSecret<T = unknown>(value: unknown): value is Secret<T> {
  return typeof value === 'object' && value !== null && values.has(value);
}

/** The value itself. For what is about to leave through stdin, an upload or a key exchange, and for nothing else. */
export function reveal<T>(hidden: Secret<T>): T;
export function reveal(hidden: Secret<unknown>): unknown {
  return values.get(hidden);
}

/**
 * `text` with every known secret masked, however it is spelled: the last line of defence for what a remote program prints by
 * itself. Where terminal codes within a secret would hide it from us and not from a reader, the text loses its codes.
 */
export function redact(text: string): string {
  const clean = masked(text);
  const seen = visibleText(clean);
  if (seen === undefined) return clean;
  const cleanSeen = masked(seen);
  return cleanSeen === seen ? clean : cleanSeen;
}

function masked(text: string): string {
  let clean = text;
  for (const { anchors, pattern } of known) {
    if (anchors.some((each) => clean.includes(each))) clean = clean.replaceAll(pattern(), mask);
  }
  return clean;
}

/** Nothing that is a secret now is masked by `redact` any more: for a process in which one run has nothing to do with the next. */
export function clearKnownSecrets(): void {
  known = [];
  remembered.clear();
}

function remember(value: string): void {
  const whole = [value, ...value.split('\n')].flatMap((line) => [line.trim(), (visibleText(line) ?? line).trim()]);
  const fresh = [...new Set(whole)].filter((line) => line.length >= shortestRedacted && !remembered.has(line));
  for (const line of fresh) remembered.add(line);
  if (fresh.length > 0)
    known = [...known, ...fresh.flatMap(buildSecretMatchers)].toSorted((a, b) => b.length - a.length);
}
