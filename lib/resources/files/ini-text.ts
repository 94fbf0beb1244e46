// Edits the text of an INI file. All strings are byte strings.

import { type Dialect, isSameSection } from './ini-dialects.ts';
import { type IniLine, indentOf, isAssignment, isCommentOrBlank, parseIniLines, trim } from './ini-lines.ts';
import { parseVariables, withVariable } from './ini-shell.ts';
import { afterMark, joinLines, withoutMark } from './text-lines.ts';

/** `null` stands for the key without a value. An empty list removes the key. */
export type IniValues = readonly (string | null)[];

export interface IniEdit {
  readonly section: string | undefined;
  readonly values: ReadonlyMap<string, IniValues>;
  readonly separator: string;
  readonly dialect: Dialect;
}

export interface EditedIni {
  /** The original if there is an obstacle. */
  readonly text: string;
  readonly obstacle?: Obstacle;
}

export type Obstacle =
  /** The line may be a key, or part of a value of `key` that would be removed. */
  | { readonly reason: 'unclear'; readonly number: number; readonly key: string }
  /** The value above the line would include it, or no longer. `number` is undefined for a new line. */
  | { readonly reason: 'reinterpreted'; readonly number: number | undefined }
  /** See `IniLine.problem`. */
  | { readonly reason: 'open quote' | 'more than a value'; readonly number: number | undefined }
  /** All lines end in CR, so the file would be read as one line. */
  | { readonly reason: 'lone CR' };

const hasOnlyCrEndings = (text: string): boolean => !text.includes('\n') && /\r[^\r]/.test(text);

export const parseForEdit = (text: string, { values, dialect }: IniEdit): readonly IniLine[] =>
  dialect.isShell === true
    ? parseVariables(withoutMark(text), dialect.continuation !== 'none')
    : parseIniLines(withoutMark(text), dialect, (key, value) => values.get(key)?.includes(value) === true);

/** Gives each key of the section exactly these values, in order. Pure and idempotent. */
export function withIniValues(text: string, edit: IniEdit): EditedIni {
  if (hasOnlyCrEndings(text)) return { text, obstacle: { reason: 'lone CR' } };
  const before = parseForEdit(text, edit);
  const after = [...edit.values].reduce((lines, [key, list]) => withKey(lines, key, list, edit), before);
  const eol = before[0]?.end === '\r\n' ? '\r\n' : '\n';
  const isTerminated = (line: IniLine, i: number): boolean => line.number === undefined || i < after.length - 1;
  const edited = joinLines(
    after.map((line, i) => (line.end === '' && isTerminated(line, i) ? { ...line, end: eol } : line)),
  );
  const obstacle =
    findDamagedLine(before, after) ??
    (edit.dialect.continuation === undefined ? findStrandedLine(before, after) : undefined) ??
    findReinterpretedLine(after, parseForEdit(edited, edit));
  return obstacle === undefined ? { text: afterMark(text, () => edited) } : { text, obstacle };
}

/** A line with a problem may stay as it is, unless its quote is still open at the end of the file. */
function findDamagedLine(before: readonly IniLine[], after: readonly IniLine[]): Obstacle | undefined {
  const isKept = ({ number, body }: IniLine): boolean =>
    after.some((line) => line.number === number && line.body === body);
  const line = before.find((each) => each.problem === 'open quote' || (each.problem !== undefined && !isKept(each)));
  return line?.problem && { reason: line.problem, number: line.number };
}

/** Finds a line that stays although the key whose value it may continue is removed. It would join the key above. */
function findStrandedLine(before: readonly IniLine[], after: readonly IniLine[]): Obstacle | undefined {
  const kept = new Set(after.map(({ number }) => number));
  const lines = before.filter(({ role }) => role !== 'comment or blank');
  // The first line below a header continues nothing, so it shows how the file indents its keys.
  const keyIndents = new Set(lines.filter((_, i) => lines[i - 1]?.role === 'header').map(({ body }) => indentOf(body)));
  let removed: IniLine | undefined;
  for (const line of lines) {
    const { number = 0, body, role } = line;
    const isBelow = removed !== undefined && indentOf(body).length > indentOf(removed.body).length;
    if (!kept.has(number)) {
      if (role === 'key' && !isBelow) removed = line;
      continue;
    }
    const isClearKey = isAssignment(trim(body)) && (keyIndents.has(indentOf(body)) || /^[\w.-]+ += /.test(trim(body)));
    if (removed?.key !== undefined && (line.mayContinue === removed.key || (isBelow && !isClearKey)))
      return { reason: 'unclear', number, key: removed.key };
    removed = undefined;
  }
  return undefined;
}

function findReinterpretedLine(intended: readonly IniLine[], actual: readonly IniLine[]): Obstacle | undefined {
  const line = intended.find(({ body, role }, i) => !isCommentOrBlank(body) && role !== actual[i]?.role);
  return line && { reason: 'reinterpreted', number: line.number };
}

/** Returns the lines that set a key, in any spelling that the dialect reads as that key. */
export function findKeyLines(lines: readonly IniLine[], key: string, edit: IniEdit): readonly IniLine[] {
  const { section, values, dialect } = edit;
  const list = values.get(key) ?? [];
  const folded = dialect.foldKey?.(key) ?? key;
  const isExact = (line: IniLine): boolean => line.section === section && line.fullName === key;
  // Another spelling that is listed in `values` is managed by itself.
  const hasName = ({ fullName = '', foldedKey, key: name = '' }: IniLine): boolean =>
    fullName === key || (foldedKey === folded && !values.has(fullName) && (name === key || !values.has(name)));
  // A word that may be part of a value is not given a value of its own.
  const isSettable = ({ mayContinue, body }: IniLine): boolean =>
    mayContinue === undefined || body.includes('=') || list.every((value) => value === null);
  const found = lines.filter(
    (line) => hasName(line) && isSameSection(dialect, line.section, section) && isSettable(line),
  );
  const last = found.at(-1);
  // Other spellings above the line that wins have no effect, and removing them would restart a service for nothing.
  const wins =
    last !== undefined &&
    isExact(last) &&
    list.length === 1 &&
    dialect.rejectsDuplicates !== true &&
    dialect.isShell !== true;
  return wins ? found.filter(isExact) : found;
}

/** Existing lines of the key take the values in order. Surplus lines are removed, and surplus values follow the last. */
function withKey(lines: readonly IniLine[], key: string, list: IniValues, edit: IniEdit): readonly IniLine[] {
  const { section, separator, dialect } = edit;
  const own = new Set(findKeyLines(lines, key, edit));
  const updated: IniLine[] = [];
  let used = 0;
  let anchor = -1;
  let isInValue = false;
  for (const line of lines) {
    if (line.role === 'key' || line.role === 'header') isInValue = own.has(line);
    if (!own.has(line)) {
      if (!isInValue || line.role !== 'continuation' || trim(line.body) === '') updated.push(line);
      continue;
    }
    const value = list[used++];
    if (value === undefined) continue;
    const body =
      dialect.isShell === true && separator === '=' && value !== null
        ? withVariable(line, value, key, [...own])
        : undefined;
    anchor = updated.push({ ...line, body: body ?? withValue(line, key, value, separator) }) - 1;
  }
  if (used >= list.length) return updated;
  const end = used > 0 ? anchor : findEnd(updated, edit);
  // A line that is indented further than the new key would continue its value.
  const next = dialect.continuation === 'indent' ? updated.slice(end + 1).find(hasContent) : undefined;
  const indent = indentOf((used > 0 ? updated[anchor] : next)?.body ?? '');
  const newLine = (role: IniLine['role'], body: string): IniLine => ({ role, body, end: '', section, key });
  const format = (value: string | null): string => (value === null ? key : trim(key + separator + value));
  if (end !== -1 || section === undefined)
    return updated.toSpliced(end + 1, 0, ...list.slice(used).map((value) => newLine('key', indent + format(value))));
  const gap = trim(updated.at(-1)?.body ?? '') === '' ? [] : [newLine('comment or blank', '')];
  return [...updated, ...gap, newLine('header', `[${section}]`), ...list.map((value) => newLine('key', format(value)))];
}

const hasContent = ({ role }: IniLine): boolean => role !== 'comment or blank';

/** Returns the last key or else the header of the section, since the comments below may describe the next one. */
const findEnd = (lines: readonly IniLine[], { section, dialect }: IniEdit): number =>
  lines.findLastIndex((line) => hasContent(line) && isSameSection(dialect, line.section, section));

/** Keeps the indentation, the spelling of the key and the spacing around `=`. */
function withValue(line: IniLine, key: string, value: string | null, separator: string): string {
  const { body } = line;
  const isExact = line.fullName === key;
  const name = indentOf(body) + (isExact ? key : line.key);
  const delimiter = isExact ? body.indexOf('=') : (line.delimiter ?? -1);
  if (value === null) return delimiter === -1 && !isExact ? body : name;
  if (delimiter === -1) return indentOf(body) + trim(name + separator + value);
  const current = trim(body.slice(delimiter + 1));
  if (current === value) return body;
  const head = body.slice(0, delimiter + 1);
  if (value === '') return head;
  if (current === '') return head + (/( =|:)$/.test(head) ? ' ' : '') + value;
  return body.slice(0, body.indexOf(current, delimiter + 1)) + value;
}

/** Removes every section of this name. Comments after its last key stay if a section follows them. */
export function withoutIniSection(text: string, section: string, dialect: Dialect): EditedIni {
  if (hasOnlyCrEndings(text)) return { text, obstacle: { reason: 'lone CR' } };
  let isAboveNext = false;
  const kept = parseIniLines(withoutMark(text), dialect)
    .toReversed()
    .filter((line) => {
      const isOwn = isSameSection(dialect, line.section, section);
      const isComment = line.role === 'comment or blank' && trim(line.body) !== '';
      isAboveNext = isOwn ? isAboveNext && isComment : line.role === 'header';
      return !isOwn || isAboveNext;
    })
    .toReversed();
  const obstacle = findReinterpretedLine(kept, parseIniLines(joinLines(kept), dialect));
  return obstacle === undefined ? { text: afterMark(text, () => joinLines(kept)) } : { text, obstacle };
}
