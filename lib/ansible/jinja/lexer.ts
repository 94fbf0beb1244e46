// Splits a template into text and tags, and applies the whitespace rules.

import { invalid, locate, unsupported } from './errors.ts';
import { countSteps } from './limits.ts';
import { isNative } from './rules.ts';
import { strip, whitespace } from './strings.ts';

export interface Syntax {
  readonly trimBlocks: boolean;
  readonly lstripBlocks: boolean;
}

export interface Source {
  readonly text: string;
  /** Returns `file:line` for an offset in the text. */
  readonly placeAt: (offset: number) => string;
  /** Whether the text is a template file, the value of a var, or the file of a `template` lookup. */
  readonly kind: 'file' | 'var' | 'lookup';
}

export interface Tag {
  readonly kind: 'output' | 'statement';
  readonly tokens: readonly string[];
  readonly place: () => string;
}

const digits = String.raw`\d+(?:_\d+)*`;
export const tokenPattern = [
  String.raw`'(?:[^'\\]|\\[^])*'|"(?:[^"\\]|\\[^])*"`,
  String.raw`(?<!\.)${digits}(?:(?:\.${digits})?[eE][+-]?\d+|\.${digits})`,
  String.raw`0[xX][\da-fA-F]+|0[oO][0-7]+|0[bB][01]+|0+|${digits}`,
  String.raw`\w+|\*\*|//|[=!<>]=|\S`,
].join('|');
const nextToken = new RegExp(tokenPattern, 'y');
const spaces = new RegExp(`[${whitespace}]*`, 'y');

function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | null {
  pattern.lastIndex = offset;
  return pattern.exec(text);
}

const skipSpaces = (text: string, offset: number): number => offset + (matchAt(spaces, text, offset)?.[0].length ?? 0);

/** Reads a first line such as `#jinja2: lstrip_blocks: True`. `start` is the offset after it. */
export function readHeader(text: string): { readonly syntax: Syntax; readonly start: number } {
  const [header = '', settings] = /^#jinja2:(.*)\n?/.exec(text) ?? [];
  const syntax = { trimBlocks: true, lstripBlocks: false };
  for (const setting of settings?.split(',') ?? []) {
    const [, name, value] = /^(trim|lstrip)_blocks\s*:\s*(True|False|"\w+"|'\w+')$/.exec(setting.trim()) ?? [];
    if (name === undefined) unsupported(`the setting "${setting.trim()}"`);
    if (isNative() && value !== 'True' && value !== 'False') invalid(`${name}_blocks must be True or False`);
    // Before 2.19, even the string "False" is true.
    syntax[name === 'trim' ? 'trimBlocks' : 'lstripBlocks'] = value !== 'False';
  }
  return { syntax, start: header.length };
}

function readTokens(text: string, start: number, closing: RegExp): { tokens: string[]; end: RegExpExecArray } {
  const tokens: string[] = [];
  let braces = 0;
  for (let offset = skipSpaces(text, start); ;) {
    countSteps(5);
    const end = braces === 0 ? matchAt(closing, text, offset) : null;
    if (end !== null) return { tokens, end };
    const [token] = matchAt(nextToken, text, offset) ?? invalid('the tag is not closed');
    if (token === '"' || token === "'") invalid('the string is not closed');
    braces += Number(token === '{') - Number(token === '}');
    tokens.push(token);
    offset = skipSpaces(text, offset + token.length);
  }
}

export function tokenize(source: Source, syntax: Syntax, start: number): (string | Tag)[] {
  const text = source.text.replace(/\n$/, '');
  const pieces: (string | Tag)[] = [];
  let offset = start;
  const addTextBefore = ({ index, 1: type, 2: sign }: RegExpExecArray): void => {
    const before = text.slice(offset, index);
    const lineStart = before.lastIndexOf('\n') + 1;
    const startsLine = lineStart > 0 || offset === 0 || text[offset - 1] === '\n';
    const unindent = syntax.lstripBlocks && type !== '{' && sign === '' && startsLine;
    if (unindent && skipSpaces(before, lineStart) === before.length) pieces.push(before.slice(0, lineStart));
    else pieces.push(sign === '-' ? strip(before, 'end') : before);
  };
  const moveAfter = ({ index, 0: end }: RegExpExecArray, trim: boolean): void => {
    offset = index + end.length;
    if (end.at(-3) === '-') offset = skipSpaces(text, offset);
    else if (trim && end.at(-3) !== '+' && text[offset] === '\n') offset += 1;
  };
  const readTag = (opening: RegExpExecArray, place: () => string): void => {
    countSteps(5);
    const inside = opening.index + opening[0].length;
    const raw = opening[1] === '%' ? matchAt(/\s*raw\s*-?%\}/y, text, inside) : null;
    if (raw !== null) {
      moveAfter(raw, false);
      const end = matchAt(/\{(%)([-+]?)\s*endraw\s*[-+]?%\}/g, text, offset) ?? invalid('endraw is missing');
      addTextBefore(end);
      moveAfter(end, syntax.trimBlocks);
    } else if (opening[1] === '#') {
      moveAfter(matchAt(/[-+]?#\}/g, text, inside) ?? invalid('the comment is not closed'), syntax.trimBlocks);
    } else {
      const isOutput = opening[1] === '{';
      const { tokens, end } = readTokens(text, inside, isOutput ? /-?\}\}/y : /[-+]?%\}/y);
      pieces.push({ kind: isOutput ? 'output' : 'statement', tokens, place });
      moveAfter(end, syntax.trimBlocks && !isOutput);
    }
  };
  for (;;) {
    const opening = matchAt(/\{([{%#])([-+]?)/g, text, offset);
    if (opening === null) return [...pieces, text.slice(offset)].filter((piece) => piece !== '');
    const place = (): string => source.placeAt(opening.index);
    addTextBefore(opening);
    locate(place, () => readTag(opening, place));
  }
}
