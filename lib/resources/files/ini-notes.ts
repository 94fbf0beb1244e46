// Finds the other lines of an INI file that concern a key: those that may override it, and those that it would replace.
// A remark quotes no line, because the file may hold secrets.

import { type Fault, fault } from '../../core/faults.ts';
import { isSameSection, lowerCase } from './ini-dialects.ts';
import { type IniLine, valueOf } from './ini-lines.ts';
import { findKeyLines, type IniEdit, parseForEdit } from './ini-text.ts';
import { fromByteString } from './text-lines.ts';

export const continuationFix =
  "set continuation to 'indent' or 'backslash' if the program continues values that way, or else to 'none'";

/** Each note continues a sentence that starts with the resource. `text` is a byte string. */
export function listIniNotes(text: string, edit: IniEdit): readonly string[] {
  const lines = parseForEdit(text, edit);
  const keyLines = [...edit.values.keys()].map((key) => ({ key, own: findKeyLines(lines, key, edit) }));
  const managed = new Set(keyLines.flatMap(({ own }) => own));
  const looseKeys = new Set([...edit.values.keys()].map(foldLoosely));
  const mayMatter = ({ role, body, key, mayContinue }: IniLine): boolean =>
    role === 'header' ? !body.endsWith(']') : mayContinue !== undefined || looseKeys.has(foldLoosely(key));
  const others = lines.filter((line) => !managed.has(line) && mayMatter(line));
  return keyLines.flatMap(({ key, own }) => {
    const name = fromByteString(key);
    return [
      ...describe(
        others.filter((line) => isUnclear(line, key, edit)),
        (where) => `setting ${name} keeps ${where}, which may be a key or part of a value; ${continuationFix}`,
      ),
      ...describe(
        others.filter((line) => isOtherSpelling(line, key, edit)),
        (where) =>
          `${where} has ${name} or its section in another spelling, which the program may read as the same; if it does, use the file's spelling`,
      ),
      ...describe(
        others.filter((line) => own.length === 0 && overrides(line, key, edit)),
        (where) => `${where} still sets ${name}, and the program reads it too; remove the key there`,
      ),
    ];
  });
}

/** Returns a fault for each key to which a later section gives another value. */
export function listOverrides(path: string, text: string, edit: IniEdit): readonly Fault[] {
  const lines = parseForEdit(text, edit);
  return [...edit.values.keys()].flatMap((key) => {
    const own = findKeyLines(lines, key, edit).at(-1);
    const winner = lines.findLast((line) => line === own || overrides(line, key, edit));
    if (own === undefined || winner === undefined || toComparable(winner) === toComparable(own)) return [];

    const section = winner.section === undefined ? '' : ` in [${fromByteString(winner.section)}]`;
    return fault('ini-other-lines', {
      message: `line ${winner.number} of ${path} gives ${fromByteString(key)} another value${section}, and the program reads it last`,
      fix: 'set `section` to that section, or remove the key there with `null`',
    });
  });
}

/** Leaves out what PHP, MySQL and git ignore in a value: a comment, quotes, and the spelling of a boolean or a unit. */
function toComparable(line: IniLine): string {
  const value = line.role === 'header' ? line.body.replace(/^.*?\][^=]*=?[ \t]*/, '') : (valueOf(line) ?? 'on');
  return value
    .replace(/^(["'])(.*)\1.*$|[ \t]+[#;].*$/, '$2')
    .replace(/^(?:on|true|yes)$/i, '1')
    .replace(/^(?:off|false|no)$/i, '0')
    .replace(/^\d+[KMG]$/, lowerCase);
}

/**
 * Returns a fault for each key of `singles` whose value would replace lines that the program may use together.
 * @param singles - the keys that have one value instead of a list
 */
export function listRepeatedKeys(
  path: string,
  text: string,
  edit: IniEdit,
  singles: readonly string[],
): readonly Fault[] {
  const lines = parseForEdit(text, edit);
  return singles.flatMap((key) => {
    const own = findKeyLines(lines, key, edit);
    if (!losesValues(key, own, edit)) return [];

    const name = fromByteString(key);
    return fault('ini-repeated-key', {
      message: `one value for ${name} would replace what ${path} has in ${formatLines(own)}, which the program may use beside it`,
      fix: `give ${name} a list of all the values that it must have; a list with one value removes the others`,
    });
  });
}

function losesValues(key: string, own: readonly IniLine[], { values, dialect }: IniEdit): boolean {
  const current = new Set(own.map(toComparable));
  if (/^(zend_)?extension$/.test(key) && dialect.cumulativeKeys?.test(key) === true) {
    const wanted = extensionName(values.get(key)?.[0] ?? '');
    return [...current].some((value) => extensionName(value) !== wanted);
  }
  // An indented assignment of a shell is in a branch or a function.
  if (dialect.isShell === true) return own.length > 1 && own.some(({ body }) => /^[ \t]/.test(body));
  return current.size > 1 && (dialect.cumulativeKeys?.test(key) ?? true);
}

/** PHP loads an extension by its name or by its path. */
const extensionName = (value: string): string => value.replaceAll(/^.*\/|["']|\.so\b/g, '');

export function formatLines(lines: readonly IniLine[]): string {
  const numbers = lines.map(({ number }) => number).join(', ');
  return lines.length === 1 ? `line ${numbers}` : `the lines ${numbers}`;
}

function describe(lines: readonly IniLine[], format: (where: string) => string): readonly string[] {
  const numbers = lines.map(({ number }) => number).join(', ');
  return lines.length === 0 ? [] : [format(lines.length === 1 ? `line ${numbers}` : `each of the lines ${numbers}`)];
}

const isUnclear = (line: IniLine, key: string, { section }: IniEdit): boolean =>
  line.section === section && line.mayContinue !== undefined && (line.mayContinue === key || line.key === key);

const foldLoosely = (name = ''): string => lowerCase(name).replaceAll('-', '_');

function isOtherSpelling(line: IniLine, key: string, { section, dialect }: IniEdit): boolean {
  if (dialect.foldKey !== undefined || line.role !== 'key' || line.key?.length !== key.length) return false;
  const isExact = line.key === key && line.section === section;
  return !isExact && foldLoosely(line.key) === foldLoosely(key) && foldLoosely(line.section) === foldLoosely(section);
}

function overrides(line: IniLine, key: string, { section, dialect }: IniEdit): boolean {
  const { foldKey = String, joinedSections } = dialect;
  if (line.role === 'header') {
    // git accepts a key after the header.
    const name = /\][ \t]*([\w-]+)[ \t]*(?:=|$)/.exec(line.body)?.[1];
    return name !== undefined && foldKey(name) === foldKey(key) && isSameSection(dialect, line.section, section);
  }
  if (joinedSections === undefined || line.role !== 'key' || dialect.cumulativeKeys?.test(key) === true) return false;
  return (
    foldKey(line.key ?? '') === foldKey(key) && [section, line.section].every((name) => joinedSections.test(name ?? ''))
  );
}
