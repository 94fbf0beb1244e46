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
  const indented = attempt(indentContinuations(text));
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

/** Yields the quoted strings and the brackets from an offset on. */
function* listDelimiters(text: string, from: number): Generator<Span & { readonly depthChange: number }> {
  let start = from;
  let isText = false;
  for (const lexeme of new Lexer().lex(text.slice(from))) {
    const type: ReturnType<typeof CST.tokenType> = isText ? null : CST.tokenType(lexeme);
    // These three are markers that take no space. A plain or block scalar follows `scalar`.
    isText = type === 'scalar';
    if (type === 'scalar' || type === 'doc-mode' || type === 'flow-error-end') continue;
    const end = start + lexeme.length;
    if (type === 'flow-map-start' || type === 'flow-seq-start') yield { start, end, depthChange: 1 };
    else if (type === 'flow-map-end' || type === 'flow-seq-end') yield { start, end, depthChange: -1 };
    else if (type === 'single-quoted-scalar' || type === 'double-quoted-scalar') yield { start, end, depthChange: 0 };
    start = end;
  }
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
