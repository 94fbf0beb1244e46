import { badInput } from '../../core/errors.ts';
import { isSecret, reveal, type Secret } from '../../core/secret.ts';
import type { Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import type { Validator } from './atomic-write.ts';
import { editResource, type TextState } from './edit.ts';
import { validateOwnership } from './ownership.ts';
import { absolutePath } from './paths.ts';
import { insertLines, joinLines, splitLines, type TextLine, toByteString } from './text-lines.ts';

export type IniValue = string | number | boolean | Secret<string>;

export interface IniOptions {
  /** The name between the brackets. Default: the keys above the first section. */
  readonly section?: string;
  /** The keys to manage. A list repeats the key, `true` is written as `true`, and `null` removes the key. */
  readonly values: Readonly<Record<string, IniValue | readonly IniValue[] | null>>;
  /** Keys to write without a value, such as `skip-name-resolve` in my.cnf. */
  readonly bareKeys?: readonly string[];
  /** What stands between the key and the value in a new line. Default: ` = `. */
  readonly separator?: '=' | ' = ';
  /** Creates the file if it is missing. By default, a missing file is an error. */
  readonly create?: boolean;
  /** Default: the current mode; for a new file 0644, or 0600 if a value is a secret. */
  readonly mode?: number;
  /** Checks the edited content in a temporary file. A non-zero exit leaves the file unchanged. */
  readonly validate?: Validator;
}

/**
 * Sets and removes keys in one section of an INI file, and adds the section if necessary. Comments, other keys, spacing,
 * the owner and mode are preserved. The id is `PATH: [SECTION] KEY, KEY`.
 * @throws BadInput for a section, key or value that would not read back as written
 */
export function ini(path: string, options: IniOptions): Resource<TextState> {
  const { section, bareKeys = [], separator = ' = ', mode, validate } = options;
  if (section !== undefined) checkSection(path, section);
  if (separator.trim() !== '=') throw badInput(`ini ${path}: the separator is not =`, { fix: "use '=' or ' = '" });
  validateOwnership({ mode });
  const lists = Object.entries(options.values).map(
    ([key, value]) => [key, value === null ? [] : [value].flat()] as const,
  );
  const keys = [...Object.keys(options.values), ...bareKeys];
  if (keys.length === 0) throw badInput(`ini ${path}: values is empty`, { fix: 'list at least one key' });
  const repeated = keys.find((key, i) => keys.indexOf(key) !== i);
  if (repeated !== undefined)
    throw badInput(`ini ${path}: ${repeated} is listed twice`, { fix: 'list it once, in values or in bareKeys' });
  const values = new Map<string, readonly (string | null)[]>([
    ...lists.map(([key, list]) => [formatKey(path, key), list.map((value) => formatValue(path, key, value))] as const),
    ...bareKeys.map((key) => [formatKey(path, key), [null]] as const),
  ]);
  const hasSecret = lists.some(([, list]) => list.some((value) => isSecret(value)));
  const sectionBytes = section === undefined ? undefined : toByteString(section);
  const name = `${section === undefined ? '' : `[${section}] `}${keys.join(', ')}`;
  return {
    ...editResource('ini', path, name, {
      action: 'write keys',
      edit: (before) => withIniValues(before, sectionBytes, values, separator),
      create: options.create === true ? (mode ?? (hasSecret ? 0o600 : 0o644)) : undefined,
      mode,
      validate,
      isSecret: hasSecret,
    }),
    evidence: evidenceOf([section, [...values]], [absolutePath('ini', path)]),
  };
}

/** Removes a section with its keys and comments. The id is `PATH: no [SECTION]`. */
export function iniSectionAbsent(
  path: string,
  section: string,
  { validate }: Pick<IniOptions, 'validate'> = {},
): Resource<TextState> {
  checkSection(path, section);
  const edit = (before: string): string => withoutIniSection(before, toByteString(section));
  return editResource('ini', path, `no [${section}]`, { action: 'remove section', edit, validate });
}

const isTrimmedLine = (text: string): boolean => !/[\r\n\0]|^[ \t]|[ \t]$/.test(text);

function checkSection(path: string, section: string): void {
  if (section !== '' && isTrimmedLine(section) && !section.includes(']')) return;
  throw badInput(`ini ${path}: ${JSON.stringify(section)} is not a section name`, {
    fix: 'write the name on one line, without brackets',
  });
}

function formatKey(path: string, key: string): string {
  if (isTrimmedLine(key) && /^[^#;[=][^=]*$/.test(key)) return toByteString(key);
  throw badInput(`ini ${path}: ${JSON.stringify(key)} is not a key`, {
    fix: 'use a name on one line that has no = and does not start with #, ; or [',
  });
}

function formatValue(path: string, key: string, value: IniValue): string {
  const plain = isSecret<string>(value) ? reveal(value) : value;
  const isScalar = typeof plain === 'string' || typeof plain === 'boolean' || Number.isFinite(plain);
  if (isScalar && isTrimmedLine(String(plain))) return toByteString(String(plain));
  throw badInput(`ini ${path}: the value of ${key} is missing, has several lines, or starts or ends with a space`, {
    fix: 'use one line, with the quotes that the program expects; null removes the key',
  });
}

// All strings are byte strings, so only spaces and tabs count as white space: 0xA0 is part of many UTF-8 characters.

const byteOrderMark = '\xEF\xBB\xBF';

function trim(text: string): string {
  const start = text.search(/[^ \t]/);
  let end = text.length;
  while (text[end - 1] === ' ' || text[end - 1] === '\t') end -= 1;
  return start === -1 ? '' : text.slice(start, end);
}

interface IniLine extends TextLine {
  /** Undefined above the first section. */
  readonly section: string | undefined;
  readonly isHeader: boolean;
  /** Undefined for a header, comment or blank line. A line without `=` is a key without a value. */
  readonly key: string | undefined;
  /** True for a further line of the value of `key`. */
  readonly isContinuation: boolean;
}

const indentOf = (body: string): string => body.slice(0, Math.max(0, body.search(/[^ \t]/)));

/** A value continues on a line that is indented further than its key, unless that line looks like `name = value`. */
function continues(first: TextLine, previous: TextLine, { body }: TextLine): boolean {
  const isIndented = indentOf(body).length > indentOf(first.body).length;
  return isIndented && (previous.body.endsWith('\\') || !/^[\w.: \t-]+=/.test(body));
}

function parseLines(text: string): readonly IniLine[] {
  let section: string | undefined;
  let open: IniLine | undefined;
  return splitLines(text).map((line, i, lines) => {
    const content = trim(line.body);
    const header = /^\[([^\]]*)\]/.exec(content)?.[1];
    if (header !== undefined) section = trim(header);
    const hasKey = header === undefined && /^[^#;]/.test(content);
    if (hasKey && open !== undefined && continues(open, lines[i - 1] ?? open, line))
      return { ...open, ...line, isContinuation: true };
    const key = hasKey ? trim(content.split('=', 1).join('')) : undefined;
    const parsed = { ...line, section, isHeader: header !== undefined, key, isContinuation: false };
    if (!/^[#;]/.test(content)) open = hasKey ? parsed : undefined;
    return parsed;
  });
}

/** Applies `edit` to the text after a byte order mark. */
const afterMark = (text: string, edit: (text: string) => string): string =>
  text.startsWith(byteOrderMark) ? byteOrderMark + edit(text.slice(byteOrderMark.length)) : edit(text);

/** Returns `text` in which each key of the section has exactly these values, in order. Pure and idempotent. */
export function withIniValues(
  text: string,
  section: string | undefined,
  values: ReadonlyMap<string, Setting['list']>,
  separator: string,
): string {
  return afterMark(text, (rest) =>
    [...values].reduce((current, [key, list]) => withKey(current, section, { key, list, separator }), rest),
  );
}

interface Setting {
  readonly key: string;
  /** `null` stands for the key without a value. */
  readonly list: readonly (string | null)[];
  readonly separator: string;
}

/** Existing lines of the key take the values in order. Surplus lines are removed, and surplus values follow the last. */
function withKey(text: string, section: string | undefined, setting: Setting): string {
  const { key, list, separator } = setting;
  const lines = parseLines(text);
  const isOwn = (line: IniLine): boolean => line.section === section && line.key === key;
  let used = 0;
  const updated = lines.flatMap((line): readonly IniLine[] => {
    if (!isOwn(line)) return [line];
    const value = line.isContinuation ? undefined : list[used++];
    if (value === null) return [{ ...line, body: indentOf(line.body) + key }];
    return value === undefined ? [] : [{ ...line, body: withValue(line.body, value, separator) }];
  });
  const indent = indentOf(updated.findLast(isOwn)?.body ?? '');
  const added = list.slice(used).map((value) => indent + (value === null ? key : trim(key + separator + value)));
  if (added.length === 0) return joinLines(updated);
  const anchor = used > 0 ? updated.findLastIndex(isOwn) : findEnd(updated, section);
  if (anchor !== -1 || section === undefined) return joinLines(insertLines(updated, anchor + 1, added));
  const gap = trim(updated.at(-1)?.body ?? '') === '' ? [] : [''];
  return joinLines(insertLines(updated, updated.length, [...gap, `[${section}]`, ...added]));
}

/** Returns the last key or else the header of the section, since the comments below may describe the next one. */
const findEnd = (lines: readonly IniLine[], section: string | undefined): number =>
  lines.findLastIndex((line) => line.section === section && (line.isHeader || line.key !== undefined));

/** Keeps the indentation and the spacing around `=`. */
function withValue(body: string, value: string, separator: string): string {
  const equals = body.indexOf('=');
  if (equals === -1) return indentOf(body) + trim(trim(body) + separator + value);
  const current = trim(body.slice(equals + 1));
  if (current === value) return body;
  const head = body.slice(0, equals + 1);
  if (value === '') return head;
  if (current === '') return head + (head.endsWith(' =') ? ' ' : '') + value;
  return body.slice(0, body.indexOf(current, equals + 1)) + value;
}

/** Returns `text` without any section of this name. Comments after its last key stay if a section follows them. */
export function withoutIniSection(text: string, section: string): string {
  return afterMark(text, (rest) => {
    const lines = parseLines(rest);
    let isAboveNext = false;
    const kept = lines.toReversed().filter((line) => {
      const isComment = /^[ \t]*[#;]/.test(line.body);
      isAboveNext = line.section === section ? isAboveNext && isComment : line.isHeader;
      return line.section !== section || isAboveNext;
    });
    return joinLines(kept.toReversed());
  });
}
