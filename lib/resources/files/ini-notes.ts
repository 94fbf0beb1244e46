// Finds the lines of an INI file that an edit keeps, although they may give one of its keys another value.
// A note quotes no line, because the file may hold secrets.

import { isSameSection, lowerCase } from './ini-dialects.ts';
import type { IniLine } from './ini-lines.ts';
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
    const last = own.at(-1)?.number ?? 0;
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
        others.filter((line) => (line.number ?? 0) > last && overrides(line, key, edit)),
        (where) => `${where} also sets ${name}, and the program reads it last; remove the key there`,
      ),
    ];
  });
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

/** PHP loads an extension for each line of these keys. */
const isCumulative = (key: string): boolean => /^(zend_)?extension$/.test(key);

function overrides(line: IniLine, key: string, { section, dialect }: IniEdit): boolean {
  const { foldKey = String, joinedSections } = dialect;
  if (line.role === 'header') {
    // git accepts a key after the header.
    const name = /\][ \t]*([\w-]+)[ \t]*(?:=|$)/.exec(line.body)?.[1];
    return name !== undefined && foldKey(name) === foldKey(key) && isSameSection(dialect, line.section, section);
  }
  if (joinedSections === undefined || line.role !== 'key' || isCumulative(key)) return false;
  return (
    foldKey(line.key ?? '') === foldKey(key) && [section, line.section].every((name) => joinedSections.test(name ?? ''))
  );
}
