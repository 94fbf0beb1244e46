import { badInput } from '../../core/errors.ts';
import { isSecret, reveal, type Secret } from '../../core/secret.ts';
import type { Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import type { Validator } from './atomic-write.ts';
import { editResource, type TextState, textOf } from './edit.ts';
import { continuationOf } from './ini-lines.ts';
import { findUnclearLines, withIniValues, withoutIniSection } from './ini-text.ts';
import { validateOwnership } from './ownership.ts';
import { absolutePath } from './paths.ts';
import { fromByteString, toByteString } from './text-lines.ts';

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
 * @example
 * ```ts
 * await ensure(ini('/etc/mysql/my.cnf', { section: 'mysqld', values: { max_connections: 500 } }));
 * ```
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
  const continuation = continuationOf(path, section);
  const resource = editResource('ini', path, name, {
    action: 'write keys',
    edit: (before) => withIniValues(before, sectionBytes, values, separator, continuation),
    create: options.create === true ? (mode ?? (hasSecret ? 0o600 : 0o644)) : undefined,
    mode,
    validate,
    isSecret: hasSecret,
    replacesLines: true,
    evidence: evidenceOf([section, [...values]], [absolutePath('ini', path)]),
  });
  const notes = (state: TextState): readonly string[] =>
    findUnclearLines(textOf(state), sectionBytes, values, continuation).map(({ key, numbers }) =>
      describeUnclearLines(path, fromByteString(key), numbers),
    );
  return { ...resource, probe: { ...resource.probe, notes } };
}

/** The note quotes no line, because the file may hold secrets. */
function describeUnclearLines(path: string, key: string, numbers: readonly number[]): string {
  const lines = numbers.length === 1 ? `line ${numbers.join('')}` : `each of the lines ${numbers.join(', ')}`;
  const fix = 'if it is a key, indent it like the key above it; if it is part of an old value, delete it';
  return `ini ${path}: setting ${key} keeps ${lines}, which may be a key or part of a value; ${fix}`;
}

/**
 * Removes a section with its keys and comments. The id is `PATH: no [SECTION]`.
 * @example
 * ```ts
 * await ensure(iniSectionAbsent('/etc/samba/smb.conf', 'printers'));
 * ```
 */
export function iniSectionAbsent(
  path: string,
  section: string,
  { validate }: Pick<IniOptions, 'validate'> = {},
): Resource<TextState> {
  checkSection(path, section);
  const edit = (before: string): string => withoutIniSection(before, toByteString(section));
  return editResource('ini', path, `no [${section}]`, {
    action: 'remove section',
    edit,
    validate,
    replacesLines: true,
  });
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
