// The grammar of files of shell variables, such as `.env` and those in /etc/default. All strings are byte strings.

import { type IniLine, indentOf, isCommentOrBlank, trim, valueOf } from './ini-lines.ts';
import { splitLines, type TextLine } from './text-lines.ts';

const assignment = /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=/;

/** @param hasLongValues - if false, a value is the rest of its line, as for `docker run --env-file` */
export function parseVariables(text: string, hasLongValues: boolean): readonly IniLine[] {
  const lines = splitLines(text);
  // The text of a here-document may have any quotes.
  const hasOnlyCode = !text.includes('<<');
  let last = { key: '', end: -1 };

  return lines.map((line, i): IniLine => {
    const plain = { ...line, number: i + 1, section: undefined };
    if (i <= last.end) return { ...plain, role: 'continuation', key: last.key };
    if (isCommentOrBlank(line.body)) return { ...plain, role: 'comment or blank' };

    const content = trim(line.body);
    const [head, key] = assignment.exec(line.body) ?? [];
    if (head === undefined || key === undefined) {
      if (/^\[[^\s\]][^\]]*\]/.test(content)) return { ...plain, role: 'header' };
      const isOpen = hasLongValues && hasOnlyCode && findEnd(lines, i, content) === undefined && /["']$/.test(content);
      const isStray = isOpen && !lines.slice(0, i).some(({ body }) => /^[^=#]*\s["'][^"']*$/.test(body));
      return { ...plain, role: 'key', key: content, fullName: content, problem: isStray ? 'open quote' : undefined };
    }

    const { end, problem } = hasLongValues ? measureValue(lines, i, trim(line.body.slice(head.length))) : { end: i };
    last = { key, end };
    const names = { key, foldedKey: key, fullName: trim(head.slice(0, -1)) };
    return { ...plain, role: 'key', ...names, delimiter: head.length - 1, problem };
  });
}

/** Returns the index of the value's last line. */
function measureValue(
  lines: readonly TextLine[],
  start: number,
  value: string,
): { readonly end: number; readonly problem?: IniLine['problem'] } {
  const { code, open } = scan(value, '');
  // Readers disagree about a quote within a value, as in `it's`.
  if (open !== '' && !/^(?:["'(`]|\$\()/.test(value)) return { end: start, problem: 'more than a value' };

  const end = findEnd(lines, start, value);
  if (end === undefined) return { end: start, problem: 'open quote' };
  const hasMore = /[ \t](?:export[ \t]|[A-Z_][A-Z\d_]*=)|;[ \t]*[^ \t]+[ \t]|&&[ \t]/.test(code);
  return hasMore ? { end, problem: 'more than a value' } : { end };
}

/** Returns the index of the line on which `text` ends, or undefined if a quote stays open. */
function findEnd(lines: readonly TextLine[], start: number, text: string): number | undefined {
  let current = scan(text, '');
  for (let i = start; ; i += 1) {
    const next = lines[i + 1]?.body;
    // A backslash that is attached to the value may end a Windows path.
    const continues = next !== undefined && (assignment.test(next) ? /(?:^|[ \t])\\$/ : /\\$/).test(current.code);
    if (current.open === '' && !continues) return i;
    if (next === undefined) return undefined;
    current = scan(next, current.open);
  }
}

interface Scanned {
  /** The text outside quotes, parentheses and the comment. */
  readonly code: string;
  /** The characters that would close what is still open, with the innermost last. */
  readonly open: string;
}

function scan(text: string, before: string): Scanned {
  let open = before;
  let code = '';
  for (let i = 0; i < text.length; i += 1) {
    const char = text.charAt(i);
    const closer = open.at(-1);
    if (char === closer) open = open.slice(0, -1);
    else if (closer === "'") continue;
    else if (char === '\\' && i < text.length - 1) i += 1;
    else if (closer === '"') continue;
    else if (char === '#' && /[ \t]/.test(text.charAt(i - 1) || (before === '' ? '' : ' '))) break;
    else if (/["'`(]/.test(char)) open += char === '(' ? ')' : char;
    else if (closer === undefined) code += char;
  }
  return { code, open };
}

const isExport = (name = ''): boolean => /^export[ \t]/.test(name);

/**
 * Returns the line with another value, and without the spaces around `=` that would make it a command. It exports the
 * variable if `key` or one of the lines that it replaces does.
 */
export function withVariable(line: IniLine, value: string, key: string, own: readonly IniLine[]): string {
  const needsExport = isExport(key) || own.some(({ fullName }) => isExport(fullName));
  const name = needsExport && !isExport(line.fullName) ? `export ${line.fullName}` : line.fullName;
  const body = `${indentOf(line.body)}${name}=${value}`;
  return valueOf(line) === value && trim(line.body) === trim(body) ? line.body : body;
}
