// Reads text as Python's `ast.literal_eval` does, which Ansible applies to the values of an INI inventory.

/** Stands for a literal that JSON cannot hold, such as a set or bytes. It equals no value of a var. */
const other = Symbol('another literal');

const maxDepth = 200;

const digits = String.raw`\d+(?:_\d+)*`;
const exponent = `e[-+]?${digits}`;
const float = String.raw`(?:${digits})?\.${digits}(?:${exponent})?|${digits}\.(?:${exponent})?|${digits}${exponent}`;
const integer = String.raw`0x(?:_?[\da-f])+|0o(?:_?[0-7])+|0b(?:_?[01])+|0(?:_?0)*|[1-9](?:_?\d)*`;

const patterns = {
  end: /(?:#.*)?$/sy,
  constant: /(?:True|False|None)\b/y,
  other: new RegExp(String.raw`\.\.\.|set\( *\)|[-+]? *(?:${float}|${digits})j`, 'iy'),
  number: new RegExp(String.raw`[-+]?[ \t]*(?:${float}|${integer})(?![\w.])`, 'iy'),
  string: /(u|r|b|rb|br)?('''|"""|'(?!'')|"(?!""))((?:\\.|[^\\])*?)\2/isy,
};

const constants = new Map<string, unknown>([
  ['True', true],
  ['False', false],
  ['None', null],
]);

const escapes = new Map(
  Object.entries({ a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v', '\\': '\\', "'": "'", '"': '"' }),
);

class NotALiteral extends Error {}

/** Returns the literal's value, with a tuple as a list. Like Ansible, it returns the text itself if that is no literal. */
export function readPythonLiteral(text: string): unknown {
  try {
    return new LiteralReader(text).readAll();
  } catch (error) {
    if (error instanceof NotALiteral) return text;
    throw error;
  }
}

class LiteralReader {
  readonly #text: string;
  #position = 0;

  constructor(text: string) {
    this.#text = text;
  }

  readAll(): unknown {
    const value = this.#readTuple(() => this.#take(patterns.end) !== undefined, 0);
    // Only parentheses make an empty tuple.
    if (Array.isArray(value) && /^\s*(?:#|$)/.test(this.#text)) throw new NotALiteral();
    return value;
  }

  /** One item without a comma is no tuple. */
  #readTuple(isAtEnd: () => boolean, depth: number): unknown {
    const { items, hasComma } = this.#readItems(isAtEnd, () => this.#readValue(depth));
    return items.length === 1 && !hasComma ? items[0] : items;
  }

  #readItems<T>(isAtEnd: () => boolean, readItem: () => T): { readonly items: T[]; readonly hasComma: boolean } {
    const items: T[] = [];
    let commas = 0;
    while (!isAtEnd()) {
      if (commas < items.length) throw new NotALiteral();
      items.push(readItem());
      if (this.#skip(',')) commas += 1;
    }
    return { items, hasComma: commas > 0 };
  }

  #readValue(depth: number): unknown {
    if (depth > maxDepth) throw new NotALiteral();
    if (this.#skip('(')) return this.#readTuple(() => this.#skip(')'), depth + 1);
    if (this.#skip('['))
      return this.#readItems(
        () => this.#skip(']'),
        () => this.#readValue(depth + 1),
      ).items;
    if (this.#skip('{')) return this.#readBraces(depth + 1);
    if (this.#take(patterns.other) !== undefined) return other;

    const constant = this.#take(patterns.constant)?.[0];
    if (constant !== undefined) return constants.get(constant);
    const number = this.#take(patterns.number)?.[0];
    return number === undefined ? this.#readStrings() : toNumber(number);
  }

  /** Reads a dict or a set. */
  #readBraces(depth: number): unknown {
    const readEntry = (): readonly unknown[] => {
      const start = this.#position;
      const value = this.#readValue(depth);
      // Python names the key 5.0 differently from 5.
      const key = typeof value === 'number' && /[.e]/i.test(this.#text.slice(start, this.#position)) ? other : value;
      return this.#skip(':') ? [key, this.#readValue(depth)] : [key];
    };
    const { items } = this.#readItems(() => this.#skip('}'), readEntry);
    if (items.some((entry) => entry.length !== items[0]?.length)) throw new NotALiteral();
    const isMap = items.every(
      (entry) => entry.length === 2 && ['string', 'number', 'boolean'].includes(typeof entry[0]),
    );
    return isMap ? Object.fromEntries(items.map(([key, value]) => [String(key), value])) : other;
  }

  /** Adjacent strings are one. */
  #readStrings(): unknown {
    const parts: (string | typeof other)[] = [];
    for (let match = this.#take(patterns.string); match !== undefined; match = this.#take(patterns.string))
      parts.push(decodeString(match[1]?.toLowerCase() ?? '', match[3] ?? ''));
    if (parts.length === 0) throw new NotALiteral();
    return parts.includes(other) ? other : parts.join('');
  }

  #skipBlanks(): void {
    while (/[ \t]/.test(this.#text.charAt(this.#position))) this.#position += 1;
  }

  #skip(character: string): boolean {
    this.#skipBlanks();
    const isNext = this.#text[this.#position] === character;
    if (isNext) this.#position += 1;
    return isNext;
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    this.#skipBlanks();
    pattern.lastIndex = this.#position;
    const match = pattern.exec(this.#text) ?? undefined;
    if (match !== undefined) this.#position = pattern.lastIndex;
    return match;
  }
}

function toNumber(text: string): number | typeof other {
  const unsigned = text.replaceAll(/^[-+]|[ \t_]/g, '');
  const number = Number(unsigned);
  const losesDigits = /^(?:0[xob]|\d+$)/i.test(unsigned) && !Number.isSafeInteger(number);
  if (losesDigits) return other;
  return text.startsWith('-') ? -number : number;
}

/** Python keeps the backslash of an escape that it does not know. */
function decodeString(prefix: string, body: string): string | typeof other {
  if (prefix.includes('b')) return other;
  if (prefix === 'r') return body;

  let isDecoded = true;
  const text = body.replaceAll(
    /\\(?:([0-7]{1,3})|(x[\da-fA-F]{2}|u[\da-fA-F]{4})|(.))/gs,
    (match, octal?: string, hex?: string, letter: string = '') => {
      if (octal !== undefined) return String.fromCodePoint(Number.parseInt(octal, 8));
      if (hex !== undefined) return String.fromCodePoint(Number.parseInt(hex.slice(1), 16));
      if ('xuUN'.includes(letter)) isDecoded = false;
      return escapes.get(letter) ?? match;
    },
  );
  return isDecoded ? text : other;
}
