// Parses what libyaml, which Ansible uses, accepts beyond the YAML specification.

import { CST, type Document, Lexer, type YAMLError } from 'yaml';
import { isLimitError } from '../core/yaml.ts';

/** Indentation is added to every line of a value, so a deeply indented one could fill the memory. */
const maxAddedSpaces = 10_000_000;

/** libyaml starts a comment directly after a quote or bracket. */
const isTolerated = ({ message }: YAMLError): boolean => message.startsWith('Comments must be separated');

/** Returns the result of `parse` for the text, or for an equivalent with the same lines if only libyaml accepts it. */
export function parseLikeLibyaml<T extends { readonly document: Document }>(
  text: string,
  parse: (text: string) => T,
): T {
  const attempt = (source: string): T => {
    const result = parse(source);
    result.document.errors = result.document.errors.filter((error) => !isTolerated(error));
    return result;
  };
  const original = attempt(text);
  const { errors } = original.document;
  if (errors.length === 0 || errors.some(isLimitError)) return original;
  const indented = attempt(alignValues(indentContinuations(text)));
  return indented.document.errors.length === 0 ? indented : original;
}

/** libyaml ignores the indentation of the further lines of a quoted string, `[…]` or `{…}`. It is no part of the value. */
function indentContinuations(text: string): string {
  const parts: string[] = [];
  let offset = 0;
  let added = 0;
  for (let span = findMultilineValue(text, 0); span !== undefined; span = findMultilineValue(text, offset)) {
    const column = span.start - text.lastIndexOf('\n', span.start);
    const lines = text.slice(span.start, span.end).split('\n');
    added += column * lines.length;
    if (added > maxAddedSpaces || lines.slice(1).some((line) => /^(?:---|\.\.\.)(?:\s|$)/.test(line))) return text;
    parts.push(text.slice(offset, span.start), lines.join(`\n${' '.repeat(column)}`));
    offset = span.end;
  }
  return parts.join('') + text.slice(offset);
}

interface Span {
  readonly start: number;
  readonly end: number;
}

/** Yields the tokens from an offset on. The type of a plain or block scalar is null. */
function* listTokens(text: string, from: number): Generator<Span & { readonly type: CST.TokenType | null }> {
  let start = from;
  let isText = false;
  for (const lexeme of new Lexer().lex(text.slice(from))) {
    const type: CST.TokenType | null = isText ? null : CST.tokenType(lexeme);
    // These three are markers that take no space.
    isText = type === 'scalar';
    if (type === 'scalar' || type === 'doc-mode' || type === 'flow-error-end') continue;
    yield { start, end: start + lexeme.length, type };
    start += lexeme.length;
  }
}

/** Yields the quoted strings and the brackets. */
function* listDelimiters(text: string, from: number): Generator<Span & { readonly depthChange: number }> {
  for (const { type, ...span } of listTokens(text, from)) {
    if (type === 'flow-map-start' || type === 'flow-seq-start') yield { ...span, depthChange: 1 };
    else if (type === 'flow-map-end' || type === 'flow-seq-end') yield { ...span, depthChange: -1 };
    else if (type === 'single-quoted-scalar' || type === 'double-quoted-scalar') yield { ...span, depthChange: 0 };
  }
}

/** Between a key and its value, libyaml accepts an unindented `#comment`, and a `|` or `>` in the column of the key. */
function alignValues(text: string): string {
  const parts: string[] = [];
  let startsLine = true;
  for (const { start, end, type } of listTokens(text, 0)) {
    if (startsLine && type === 'block-scalar-header') parts.push(' ');
    if (!startsLine || type !== 'comment') parts.push(text.slice(start, end));
    if (type !== 'space') startsLine = type === 'newline';
  }
  return parts.join('');
}

/** At the start of a document, the lexer requires no indentation. */
function findEnd(text: string, start: number): number | undefined {
  let depth = 0;
  for (const { end, depthChange } of listDelimiters(text, start)) {
    depth += depthChange;
    if (depth <= 0) return end;
  }
  return undefined;
}

function findMultilineValue(text: string, from: number): Span | undefined {
  let skipUntil = from;
  for (const { start } of listDelimiters(text, from)) {
    if (start < skipUntil) continue;
    const end = findEnd(text, start);
    if (end === undefined) return undefined;
    if (text.slice(start, end).includes('\n')) return { start, end };
    skipUntil = end;
  }
  return undefined;
}
