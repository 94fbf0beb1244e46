// Writes YAML with the quoting and line breaks of Ansible's to_yaml, which no JavaScript library reproduces.

import { unsupported } from './errors.ts';
import { toText } from './format.ts';
import { countCharacters, countSteps } from './limits.ts';
import { compare, isNumeric, isTuple, itemsOf, type Key, type Value, wrongType } from './values.ts';

export interface YamlStyle {
  readonly indent: number;
  readonly width: number;
  readonly sortKeys: boolean;
  /** Whether to use brackets. With null, only collections of scalars have them. */
  readonly flow: boolean | null;
}

/** Text that YAML 1.1 would not read as a string. */
const otherTypes = [
  /^(?:|~|=|<<|[Nn]ull|NULL|[Yy]es|YES|[Nn]o|NO|[Tt]rue|TRUE|[Ff]alse|FALSE|[Oo]n|ON|[Oo]ff|OFF)$/,
  /^[-+]?(?:0b[01_]+|0x[\da-fA-F_]+|0[0-7_]*|[1-9][\d_]*(?::[0-5]?\d)*|\d[\d_]*(?::[0-5]?\d)+\.[\d_]*)$/,
  /^(?:(?:[-+]?\d[\d_]*\.|\.\d)[\d_]*(?:[eE][-+]\d+)?|[-+]?\.(?:[iI]nf|INF)|\.(?:nan|NaN|NAN))$/,
];
/** A date in a vars file arrives as a string, and Ansible quotes only the string. */
const date = /^\d{4}-(?:\d\d-\d\d|\d\d?-\d\d?(?:[Tt]| +)\d\d?:\d\d:\d\d(?:\.\d*)?(?: *(?:Z|[-+]\d\d?(?::\d\d)?))?)$/;
const syntax = /^(?:[ #,[\]{}&*!|>'"%@`]|[-?](?: |$)|---|\.\.\.)|:(?: |$)| #| $|\n/;

/** Where a string may continue on the next line, by its quote. */
const breakPoints: Readonly<Record<string, RegExp>> = { "'": /(\n+|(?<!^'| ) (?! |'$))/, '"': /((?<!^"| ) (?!"$))/ };

const isScalar = (value: Value): value is Key | number =>
  value === null || typeof value === 'string' || isNumeric(value);

function scalarText(value: Key | number, inFlow: boolean): string {
  if (typeof value === 'number') return toText(value).replace(/^(-?\d)e/, '$1.0e');
  if (typeof value !== 'string') return String(value);
  if (date.test(value)) unsupported('YAML of a date');
  if (/[^\t\r\n -~\xA1-\u2027\u202A-\uD7FF]/.test(value)) unsupported('YAML of control characters or emoji');
  if (/[\t\r]| \n|\n /.test(value)) return JSON.stringify(value);
  const quote =
    syntax.test(value) || (inFlow && /[,?:[\]{}]/.test(value)) || otherTypes.some((type) => type.test(value));
  return quote ? `'${value.replaceAll("'", "''")}'` : value;
}

class YamlWriter {
  text = '';
  #column = 0;
  readonly #style: YamlStyle;
  readonly #written = new Set<Value>();

  constructor(style: YamlStyle) {
    this.#style = style;
  }

  /** `indent` is that of the parent collection, and `after` is what the line ends with. */
  value(value: Value, indent: number, after: 'start' | 'dash' | 'key', inFlow: boolean): void {
    countSteps();
    const inner = indent + this.#style.indent;
    const space = after === 'start' ? '' : ' ';
    if (isScalar(value)) {
      this.#write(space);
      this.#fold(scalarText(value, inFlow), inner);
      return;
    }
    const entries = this.#entries(value);
    const isDict = value instanceof Map;
    if (entries.length === 0 || (this.#style.flow ?? entries.every(([, item]) => isScalar(item)))) {
      this.#write(space + (isDict ? '{' : '['));
      this.#flow(entries, Math.max(inner, this.#style.indent));
      this.#write(isDict ? '}' : ']');
      return;
    }
    const own = after === 'key' && !isDict ? indent : inner;
    for (const [i, [key, item]] of entries.entries()) {
      if (i > 0 || after === 'key') this.#newLine(own);
      this.#write(' '.repeat(own - this.#column) + (key === undefined ? '-' : `${scalarText(key, false)}:`));
      this.value(item, own, isDict ? 'key' : 'dash', false);
    }
  }

  #entries(value: Value): (readonly [Key | undefined, Value])[] {
    if (this.#written.has(value)) unsupported('YAML that contains the same list or dict twice');
    this.#written.add(value);
    if (Array.isArray(value) || isTuple(value)) return itemsOf(value).map((item) => [undefined, item]);
    if (!(value instanceof Map)) return wrongType('a value that YAML can hold', value);
    for (const key of value.keys())
      if (key === '' || /[\r\n]/.test(String(key)) || Buffer.byteLength(String(key)) > 120)
        unsupported('YAML with an empty, long or multi-line key');
    return this.#style.sortKeys ? [...value].toSorted(([a], [b]) => compare(a, b)) : [...value];
  }

  #flow(entries: readonly (readonly [Key | undefined, Value])[], indent: number): void {
    for (const [i, [key, item]] of entries.entries()) {
      if (i > 0) this.#write(',');
      if (this.#column > this.#style.width) this.#newLine(indent);
      else if (i > 0) this.#write(' ');
      if (key !== undefined) this.#write(`${scalarText(key, true)}:`);
      this.value(item, indent, key === undefined ? 'start' : 'key', true);
    }
  }

  #fold(text: string, indent: number): void {
    const parts = text.split(breakPoints[text.charAt(0)] ?? /((?<! ) (?! ))/);
    for (const [i, part] of parts.entries()) {
      if (i % 2 === 0 || (part === ' ' && this.#column <= this.#style.width)) this.#write(part);
      else {
        this.#write(part.replace(' ', ''));
        this.#newLine(indent);
        if (parts[i + 1]?.startsWith(' ')) this.#write('\\');
      }
    }
  }

  #newLine(indent: number): void {
    this.#write(`\n${' '.repeat(indent)}`);
    this.#column = indent;
  }

  #write(text: string): void {
    countCharacters(text.length);
    this.text += text;
    this.#column += text.length;
  }
}

export function toYaml(value: Value, style: YamlStyle): string {
  if (style.indent < 2 || style.indent > 9 || style.width < 20) unsupported('YAML with this indent or width');
  const writer = new YamlWriter(style);
  writer.value(value, isScalar(value) ? 0 : -style.indent, 'start', false);
  return `${writer.text}\n`;
}
