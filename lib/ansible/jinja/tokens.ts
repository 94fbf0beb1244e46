import { getOwn } from '../../core/objects.ts';
import { invalid } from './errors.ts';
import { finite } from './format.ts';
import type { Argument } from './values.ts';

export const isName = (token: string): boolean => /^[a-z_]/i.test(token);
const isString = (token: string): boolean => /^['"]./s.test(token);
const constants = { true: true, True: true, false: false, False: false, None: null };

/** A position in the tokens of one tag. */
export class Tokens {
  position = 0;
  readonly #tokens: readonly string[];
  readonly #decode: (content: string) => string;

  /** `decode` receives the text between the quotes of a string. */
  constructor(tokens: readonly string[], decode: (content: string) => string) {
    this.#tokens = tokens;
    this.#decode = decode;
  }

  /** Returns an empty string at the end. */
  peek(ahead = 0): string {
    return this.#tokens[this.position + ahead] ?? '';
  }

  next(): string {
    this.position += 1;
    return this.peek(-1);
  }

  skip(...expected: readonly string[]): boolean {
    const found = expected.every((token, i) => this.peek(i) === token);
    if (found) this.position += expected.length;
    return found;
  }

  expect(token: string): void {
    if (!this.skip(token)) this.fail(token === '' ? 'the end of the tag' : `"${token}"`);
  }

  name(): string {
    return isName(this.peek()) ? this.next() : this.fail('a name');
  }

  /** Reads a string, number or constant, if one follows. */
  scalar(): Argument {
    if (Object.hasOwn(constants, this.peek())) return getOwn(constants, this.next());
    if (/^\d/.test(this.peek())) {
      const text = this.next().replaceAll('_', '');
      return /^\d+[.e]/i.test(text) ? finite(Number(text)) : BigInt(text);
    }
    let text: string | undefined;
    while (isString(this.peek())) text = (text ?? '') + this.#decode(this.next().slice(1, -1));
    return text;
  }

  /** Reads items that are separated by commas, and the closing bracket. */
  list<T>(closing: string, readItem: () => T): T[] {
    const items: T[] = [];
    while (!this.skip(closing)) {
      items.push(readItem());
      if (this.peek() !== closing) this.expect(',');
    }
    return items;
  }

  /** The start of the source between a position and the current one, for messages. */
  textFrom(start: number): string {
    return this.#tokens.slice(start, Math.min(this.position, start + 30)).join('');
  }

  fail(expected: string): never {
    const found = this.peek() === '' ? 'the end of the tag' : isString(this.peek()) ? 'a string' : `"${this.peek()}"`;
    return invalid(`expected ${expected}, found ${found}`);
  }
}
