// Splits an INI file into sections, keys and the further lines of values. Programs disagree on the last two: an indented
// line continues a value for Python's configparser, and is a key for PHP, MySQL, Samba, git and systemd.
// All strings are byte strings, so only spaces and tabs count as white space: 0xA0 is part of many UTF-8 characters.

import type { Dialect } from './ini-dialects.ts';
import { splitLines, type TextLine } from './text-lines.ts';

export interface IniLine extends TextLine {
  /** Counts from 1. Undefined for a line that an edit has added. */
  readonly number?: number;
  /** Undefined above the first section. */
  readonly section: string | undefined;
  readonly role: 'header' | 'key' | 'continuation' | 'comment or blank';
  /** The key that the line sets, or whose value it continues. */
  readonly key?: string;
  /** For a key, the spelling that the dialect maps all of its spellings to. */
  readonly foldedKey?: string;
  /** For a key, the text before the first `=`. It differs from `key` if it has a colon or a comment. */
  readonly fullName?: string;
  /** For a key, the position of `=` or `:` in `body`. Undefined for a key without a value. */
  readonly delimiter?: number | undefined;
  /** For a line that counts as a key, but may also be part of a value: the key of that value. */
  readonly mayContinue?: string | undefined;
  /** Set if the line cannot be parsed, or only as something that an edit of its key would damage. */
  readonly problem?: 'open quote' | 'more than a value' | undefined;
}

export function trim(text: string): string {
  const start = text.search(/[^ \t]/);
  let end = text.length;
  while (text[end - 1] === ' ' || text[end - 1] === '\t') end -= 1;
  return start === -1 ? '' : text.slice(start, end);
}

/** Returns the text after the delimiter of a key's line. */
export const valueOf = ({ body, delimiter }: IniLine): string | undefined =>
  delimiter === undefined ? undefined : trim(body.slice(delimiter + 1));

export const indentOf = (body: string): string => body.slice(0, Math.max(0, body.search(/[^ \t]/)));

/** The value that the next line could continue. */
interface OpenValue {
  readonly key: string;
  readonly indent: number;
  /** The value's text on the previous line, if it can show that more follows. */
  readonly lastLine?: string | undefined;
  /** The value's text on the lines before that. */
  readonly earlier?: string;
  readonly isAboveBlank?: boolean;
  /** Set if the key's line has a space before `=`. */
  readonly isSpaced?: boolean;
}

/**
 * @param isWritten - whether a value is being set. In an unknown dialect, how such a value ends says nothing about the
 *   next line, which may be one that an earlier run has kept.
 */
export function parseIniLines(
  text: string,
  dialect: Dialect,
  isWritten: (key: string, value: string) => boolean = () => false,
): readonly IniLine[] {
  let section: string | undefined;
  let open: OpenValue | undefined;
  const lines = splitLines(text);
  const isAboveKey = findLinesAboveKeys(lines);
  let quoted = { key: '', end: -1 };
  return lines.map((line, i): IniLine => {
    const content = trim(line.body);
    const plain = { ...line, number: i + 1, section };
    if (i <= quoted.end) return { ...plain, role: 'continuation', key: quoted.key };
    const verdict = open === undefined ? 'other' : classify(line.body, open, dialect, isAboveKey.has(i));
    if (open !== undefined && verdict === 'value') {
      const earlier = (open.earlier ?? '') + (open.lastLine ?? '').replace(/\\$/, '');
      open = { ...open, lastLine: content, earlier };
      return { ...plain, role: 'continuation', key: open.key };
    }
    if (isCommentOrBlank(content)) {
      if (open !== undefined && content === '') open = { key: open.key, indent: open.indent, isAboveBlank: true };
      return { ...plain, role: 'comment or blank' };
    }
    const header = headerOf(content);
    if (header !== undefined) {
      section = trim(header);
      open = undefined;
      return { ...plain, section, role: 'header' };
    }
    const mayContinue = verdict === 'unclear' ? open?.key : undefined;
    const { key, delimiter } = splitKey(line.body, dialect);
    if (delimiter !== undefined && (mayContinue === undefined || content.includes('='))) {
      const value = trim(line.body.slice(delimiter + 1));
      const lastLine = dialect.continuation === undefined && isWritten(key, value) ? undefined : value;
      open = { key, indent: indentOf(line.body).length, lastLine, isSpaced: line.body[delimiter - 1] === ' ' };
      if (dialect.hasQuotedLines ?? dialect.continuation === undefined)
        quoted = { key, end: findClosingQuote(lines, i, value) };
    } else open = open && mayContinue !== undefined ? { key: open.key, indent: open.indent } : undefined;
    const names = { key, foldedKey: dialect.foldKey?.(key) ?? key, fullName: trim(content.split('=', 1).join('')) };
    return { ...plain, role: 'key', ...names, delimiter, mayContinue };
  });
}

/** Returns the index of the later line that ends a value which starts with a quote, or -1. */
function findClosingQuote(lines: readonly TextLine[], start: number, value: string): number {
  const [quote] = /^["']/.exec(value) ?? [];
  const withoutEscapes = (text: string): string => text.replaceAll(/\\["\\]/g, '');
  if (quote === undefined || withoutEscapes(value).includes(quote, 1) || value.slice(1).endsWith(quote)) return -1;

  const end = lines.findIndex(({ body }, i) => i > start && withoutEscapes(body).includes(quote));
  const last = withoutEscapes(lines[end]?.body ?? '');
  return end !== -1 && isCommentOrBlank(last.slice(last.indexOf(quote) + 1)) ? end : -1;
}

export const isCommentOrBlank = (body: string): boolean => /^[ \t]*([#;]|$)/.test(body);

const headerOf = (content: string): string | undefined => /^\[([^\]]*)\]/.exec(content)?.[1];

/** Python's configparser also accepts `key: value`. In an unknown dialect, that must not look like a key with a colon. */
function splitKey(body: string, { continuation }: Dialect): { key: string; delimiter: number | undefined } {
  const hasColon =
    continuation === 'indent' ||
    (continuation === undefined && /^[ \t]*[\w.-]+[ \t]*:([ \t]|(?!\/\/)[^=]*$)/.test(body));
  const end = body.search(hasColon ? /[=:]|[ \t][#;]/ : /=|[ \t][#;]/);
  const key = trim(end === -1 ? body : body.slice(0, end));
  return { key, delimiter: /[=:]/.test(body.charAt(end)) ? end : undefined };
}

/** Returns the indexes of the lines that a `key = value` follows within a run of equally indented lines. */
function findLinesAboveKeys(lines: readonly TextLine[]): ReadonlySet<number> {
  const found = new Set<number>();
  for (let i = lines.length - 2; i >= 0; i -= 1) {
    const next = lines[i + 1]?.body ?? '';
    const isSibling = indentOf(next) === indentOf(lines[i]?.body ?? '');
    if (isSibling && (found.has(i + 1) || isAssignment(trim(next)))) found.add(i);
  }
  return found;
}

type Verdict = 'value' | 'unclear' | 'other';

function classify(body: string, open: OpenValue, dialect: Dialect, isAboveKey: boolean): Verdict {
  if (dialect.continuation === 'backslash') return continuesAfterBackslash(body, open, dialect) ? 'value' : 'other';
  if (dialect.continuation === 'none' || isCommentOrBlank(body)) return 'other';
  const content = trim(body);
  const isIndented = indentOf(body).length > open.indent;
  const isHeader = headerOf(content) !== undefined;
  if (dialect.continuation === 'indent')
    return isIndented && !(isHeader && dialect.hasIndentedHeaders === true) ? 'value' : 'other';
  return isHeader ? 'other' : guess(content, isIndented, open, isAboveKey);
}

function continuesAfterBackslash(body: string, { lastLine = '', earlier = '' }: OpenValue, dialect: Dialect): boolean {
  if (dialect.continuesBelowComments === true && /^[ \t]*[#;]/.test(body)) return false;
  return countFinalBackslashes(lastLine) % 2 === 1 && dialect.commentedValue?.test(earlier + lastLine) !== true;
}

/** Classifies a line of an unknown dialect. */
function guess(content: string, isIndented: boolean, open: OpenValue, isAboveKey: boolean): Verdict {
  const backslash = findBackslash(open.lastLine ?? '');
  if (backslash !== undefined) {
    // A backslash that is attached to the value may end a Windows path.
    const isClear = backslash === 'separate' && isIndented;
    if (isClear || cannotBeKey(content) || content.startsWith('-')) return 'value';
    if (backslash === 'separate') return 'unclear';
  }
  if (!isIndented) return 'other';
  if (open.isAboveBlank === true) return isAssignment(content) ? 'other' : 'unclear';
  if (cannotBeKey(content)) return 'value';
  const expectsMore = open.lastLine === '' || open.lastLine?.endsWith(',') === true || open.earlier !== undefined;
  if (!isAssignment(content)) return expectsMore && !isAboveKey && !/^!|:[ \t]/.test(content) ? 'value' : 'unclear';
  // A value may be a list of assignments, such as environment variables.
  const isInList = /^\w+ ?=/.test(open.lastLine ?? '') || (open.isSpaced === true && /^[\w.-]+=/.test(content));
  return expectsMore || backslash !== undefined || isInList ? 'unclear' : 'other';
}

function countFinalBackslashes(text: string): number {
  let count = 0;
  while (text.at(-count - 1) === '\\') count += 1;
  return count;
}

/** Finds a final backslash, unless it is escaped or may be the second byte of a Shift-JIS character. */
function findBackslash(text: string): 'separate' | 'attached' | undefined {
  const count = countFinalBackslashes(text);
  const before = text.at(-count - 1) ?? ' ';
  if (count % 2 === 0 || before > '\x7F') return undefined;
  return /[ \t,]/.test(before) ? 'separate' : 'attached';
}

/** Returns the text before the first `=`, or undefined if that belongs to a URL, an option in brackets or `>=`. */
function nameOf(content: string): string | undefined {
  const equals = content.indexOf('=');
  const name = content.slice(0, equals);
  const isEnclosed = name.lastIndexOf('[') > name.lastIndexOf(']') || name.lastIndexOf('(') > name.lastIndexOf(')');
  const isQuery = name.includes('://') && /[?&;][\w.-]{1,64}$/.test(name);
  const isComparison = /[<>!~]$/.test(name) || /^== ?\d/.test(content.slice(equals));
  return equals === -1 || isEnclosed || isQuery || isComparison || name.startsWith('^') ? undefined : name;
}

export const isAssignment = (content: string): boolean => nameOf(content) !== undefined;

/** URLs, IP addresses, paths, options, regular expressions and references such as `%(known/failregex)s`. */
const valueStart =
  /^([a-z][a-z0-9+.-]*:\/\/|\d+\.\d+\.\d+\.\d+|[0-9a-f:]*::|[0-9a-f]{1,4}(:[0-9a-f]{1,4}){7}|[/^]|%\(|-\w)/i;

const cannotBeKey = (content: string): boolean =>
  /^--\w/.test(content) || (!isAssignment(content) && (content.includes('=') || valueStart.test(content)));
