// Splits an INI file into sections, keys and the further lines of values. Programs disagree on the last two: an indented
// line continues a value for Python's configparser, and is a key for PHP, MySQL, Samba, git and systemd.
// All strings are byte strings, so only spaces and tabs count as white space: 0xA0 is part of many UTF-8 characters.

import { splitLines, type TextLine } from './text-lines.ts';

/** How the file's reader continues a value: not at all, after a backslash, or on an indented line. */
export type Continuation = 'none' | 'backslash' | 'indent' | 'unknown';

const knownFiles: readonly (readonly [RegExp, Continuation])[] = [
  [/\.(service|socket|timer|mount|automount|swap|path|slice|target)(\.d\/[^/]+)?$|\/systemd\//, 'backslash'],
  [/\/(smb\.conf|\.?gitconfig|\.gitmodules)$|(\.|\/)git\/config$|^\/etc\/samba\//, 'backslash'],
  [/\/\.?my\.(cnf|ini)$|^\/etc\/(mysql|my\.cnf\.d|php[^/]*)\/|\/php[^/]*\.(ini|conf)$|\/(pool|php-fpm)\.d\//, 'none'],
  [/\.repo$|\/(dnf\.conf|yum\.conf|pip\.conf|ansible\.cfg|setup\.cfg|tox\.ini)$|^\/etc\/fail2ban\//, 'indent'],
];

/** Recognizes common programs by the file's path, and MySQL and PHP also by the section that is edited. */
export const continuationOf = (path: string, section = ''): Continuation =>
  knownFiles.find(([pattern]) => pattern.test(path))?.[1] ??
  (/^(mysql|mariadb|PHP$)/.test(section) ? 'none' : 'unknown');

export interface IniLine extends TextLine {
  /** Undefined above the first section. */
  readonly section: string | undefined;
  readonly isHeader: boolean;
  /** Undefined for a header, comment or blank line. A line without `=` is a key without a value. */
  readonly key: string | undefined;
  /** True for a further line of the value of `key`. */
  readonly isContinuation: boolean;
  /** For a line that counts as a key, but may also be part of a value: the key of that value. */
  readonly mayContinue?: string | undefined;
}

export function trim(text: string): string {
  const start = text.search(/[^ \t]/);
  let end = text.length;
  while (text[end - 1] === ' ' || text[end - 1] === '\t') end -= 1;
  return start === -1 ? '' : text.slice(start, end);
}

export const indentOf = (body: string): string => body.slice(0, Math.max(0, body.search(/[^ \t]/)));

const valueOf = (body: string): string => trim(body.slice(body.indexOf('=') + 1));

/**
 * @param written - the values that are being set. How such a value ends says nothing about the next line, which may be
 *   one that an earlier run has kept.
 */
export function parseIniLines(
  text: string,
  continuation: Continuation = 'unknown',
  written: readonly (string | null)[] = [],
): readonly IniLine[] {
  let section: string | undefined;
  let open: OpenValue | undefined;
  const lines = splitLines(text);
  const isAboveKey = findLinesAboveKeys(lines);
  return lines.map((line, i) => {
    const content = trim(line.body);
    const header = /^\[([^\]]*)\]/.exec(content)?.[1];
    if (header !== undefined) section = trim(header);
    const plain = { ...line, section, isHeader: header !== undefined, key: undefined, isContinuation: false };
    if (header !== undefined || content === '') open = undefined;
    if (header !== undefined || !/^[^#;]/.test(content)) return plain;
    const role = open === undefined ? 'key' : classify(line.body, open, continuation, isAboveKey.has(i));
    if (open !== undefined && role === 'value') {
      open = { ...open, lastLine: content, isContinued: true };
      return { ...plain, key: open.key, isContinuation: true };
    }
    const key = trim(content.split('=', 1).join(''));
    const mayContinue = role === 'unclear' ? open?.key : undefined;
    if (content.includes('=')) {
      const value = valueOf(content);
      open = { key, indent: indentOf(line.body).length, lastLine: written.includes(value) ? undefined : value };
    } else open = open && role === 'unclear' ? { key: open.key, indent: open.indent } : undefined;
    return { ...plain, key, mayContinue };
  });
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

/** The value that the next line could continue. */
interface OpenValue {
  readonly key: string;
  readonly indent: number;
  /** The value's text on the previous line, if it can show that more follows. */
  readonly lastLine?: string | undefined;
  readonly isContinued?: boolean;
}

type Role = 'key' | 'value' | 'unclear';

function classify(body: string, open: OpenValue, continuation: Continuation, isAboveKey: boolean): Role {
  const content = trim(body);
  const isIndented = indentOf(body).length > open.indent;
  if (continuation === 'none') return isIndented && cannotBeKey(content) ? 'unclear' : 'key';
  const backslash = findBackslash(open.lastLine ?? '');
  if (continuation === 'backslash') return backslash === undefined ? 'key' : 'value';
  if (backslash !== undefined) {
    // A backslash that is attached to the value may end a Windows path.
    const isClear = backslash === 'separate' && isIndented;
    if (isClear || cannotBeKey(content) || content.startsWith('-')) return 'value';
    if (backslash === 'separate') return 'unclear';
  }
  if (!isIndented) return 'key';
  if (cannotBeKey(content)) return 'value';
  const expectsMore = open.lastLine === '' || open.lastLine?.endsWith(',') === true || open.isContinued === true;
  if (isAssignment(content))
    return continuation === 'indent' || expectsMore || backslash !== undefined ? 'unclear' : 'key';
  if (continuation === 'indent') return /^[\w.-]+:[ \t]/.test(content) ? 'unclear' : 'value';
  return expectsMore && !isAboveKey && !/^!|:[ \t]/.test(content) ? 'value' : 'unclear';
}

/** Finds a final backslash, unless it is escaped or may be the second byte of a Shift-JIS character. */
function findBackslash(text: string): 'separate' | 'attached' | undefined {
  let start = text.length;
  while (text[start - 1] === '\\') start -= 1;
  const before = text[start - 1] ?? ' ';
  if ((text.length - start) % 2 === 0 || before > '\x7F') return undefined;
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

const isAssignment = (content: string): boolean => nameOf(content) !== undefined;

/** URLs, IP addresses, paths, regular expressions and references such as `%(known/failregex)s`. */
const valueStart =
  /^([a-z][a-z0-9+.-]*:\/\/|\d+\.\d+\.\d+\.\d+|[0-9a-f:]*::|[0-9a-f]{1,4}(:[0-9a-f]{1,4}){7}|[/^]|%\()/i;

const cannotBeKey = (content: string): boolean =>
  !isAssignment(content) && (content.includes('=') || valueStart.test(content));
