// Edits the text of an INI file. All strings are byte strings.

import { type Continuation, type IniLine, indentOf, parseIniLines, trim } from './ini-lines.ts';
import { afterMark, insertLines, joinLines, withoutMark } from './text-lines.ts';

/** Returns `text` in which each key of the section has exactly these values, in order. Pure and idempotent. */
export function withIniValues(
  text: string,
  section: string | undefined,
  values: ReadonlyMap<string, Setting['list']>,
  separator: string,
  continuation: Continuation = 'unknown',
): string {
  const edit = (before: string): string => {
    const after = [...values].reduce(
      (current, [key, list]) => withKey(current, section, { key, list, separator, continuation }),
      before,
    );
    // Once a repeated key is removed, the lines below it may continue an earlier one.
    return after.length < before.length ? edit(after) : after;
  };
  return afterMark(text, edit);
}

/** Returns the numbers of the lines that are kept, although they may belong to the value of one of the keys, by key. */
export function findUnclearLines(
  text: string,
  section: string | undefined,
  values: ReadonlyMap<string, Setting['list']>,
  continuation: Continuation,
): readonly { readonly key: string; readonly numbers: readonly number[] }[] {
  return [...values].flatMap(([key, list]) => {
    const numbers = parseIniLines(withoutMark(text), continuation, list).flatMap((line, i) => {
      const isRelated = line.mayContinue === key || (line.mayContinue !== undefined && line.key === key);
      const isSet = values.has(line.key ?? '') && isKeyLine(line, values.get(line.key ?? '') ?? []);
      return line.section === section && isRelated && !isSet ? [i + 1] : [];
    });
    return numbers.length === 0 ? [] : [{ key, numbers }];
  });
}

/** A word that may be part of a value is not given a value of its own. */
const isKeyLine = ({ body, mayContinue }: IniLine, list: Setting['list']): boolean =>
  mayContinue === undefined || body.includes('=') || list.every((value) => value === null);

interface Setting {
  readonly key: string;
  /** `null` stands for the key without a value. */
  readonly list: readonly (string | null)[];
  readonly separator: string;
  readonly continuation: Continuation;
}

/** Existing lines of the key take the values in order. Surplus lines are removed, and surplus values follow the last. */
function withKey(text: string, section: string | undefined, setting: Setting): string {
  const { key, list, separator, continuation } = setting;
  const lines = parseIniLines(text, continuation, list);
  const isOwn = (line: IniLine): boolean => line.section === section && line.key === key && isKeyLine(line, list);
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
    const lines = parseIniLines(rest);
    let isAboveNext = false;
    const kept = lines.toReversed().filter((line) => {
      const isComment = /^[ \t]*[#;]/.test(line.body);
      isAboveNext = line.section === section ? isAboveNext && isComment : line.isHeader;
      return line.section !== section || isAboveNext;
    });
    return joinLines(kept.toReversed());
  });
}
