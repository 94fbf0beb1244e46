// Reads Python literals and JSON. Unlike JSON.parse, this keeps floats, large ints and the order of numeric keys.

import { invalid, JinjaError, unsupported } from './errors.ts';
import { tokenPattern } from './lexer.ts';
import { countSteps } from './limits.ts';
import { orElse } from './members.ts';
import { multiply } from './operators.ts';
import { decodeEscapes } from './strings.ts';
import { Tokens } from './tokens.ts';
import { dictOf, tuple, type Value } from './values.ts';

const refuse = (): never => unsupported('a var whose result looks like a Python set or another rare literal');

function readValue(tokens: Tokens): Value {
  if (tokens.skip('null')) return null;
  if (tokens.skip('[')) return tokens.list(']', () => readValue(tokens));
  if (tokens.skip('(')) {
    const items = tokens.list(')', () => readValue(tokens));
    return items.length === 1 && tokens.peek(-2) !== ',' ? (items[0] ?? null) : tuple(items);
  }
  if (tokens.skip('{')) return dictOf(tokens.list('}', () => readEntry(tokens)));
  if (/^[-+]\d/.test(tokens.peek() + tokens.peek(1)))
    return multiply(tokens.next() === '-' ? -1n : 1n, readValue(tokens));
  if (
    /^(?:[#\\]|[-+]?\.[\d.]|[bru]{1,2}['"]|\d+[.j][,\]}]|[-+]\()/i.test(tokens.peek() + tokens.peek(1) + tokens.peek(2))
  )
    refuse();
  const value = orElse(tokens.scalar(), () => tokens.fail('a value'));
  return tokens.peek() === '#' ? refuse() : value;
}

function readEntry(tokens: Tokens): Value[] {
  const key = readValue(tokens);
  if (tokens.peek() === ',' || tokens.peek() === '}') refuse();
  tokens.expect(':');
  return [key, readValue(tokens)];
}

function read(text: string, decode: (content: string) => string): Value {
  const tokens = new Tokens(text.match(new RegExp(tokenPattern, 'g')) ?? [], decode);
  const value = readValue(tokens);
  if (tokens.peek() === ',' || tokens.peek() === '#') refuse();
  tokens.expect('');
  return value;
}

export const looksLikeLiteral = (text: string): boolean => /^(?:[[{]|(?:True|False)$)/.test(text);

/** Returns the text itself if it is not a literal, as with `[::1]:80`. */
export function parseLiteral(text: string): Value {
  countSteps(text.length / 2);
  try {
    return read(text, (content) =>
      content.includes('\n') ? invalid('a line ends in a string') : decodeEscapes(content),
    );
  } catch (error) {
    if (error instanceof JinjaError && error.kind === 'invalid') return text;
    throw error;
  }
}

export function parseJson(text: string): Value {
  countSteps(text.length / 2);
  try {
    JSON.parse(text);
  } catch {
    invalid('the text is not JSON');
  }
  return read(text, (content) => String(JSON.parse(`"${content}"`)));
}
