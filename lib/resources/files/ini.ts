import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { refuseFault } from '../../core/faults.ts';
import { isSecret, reveal, type Secret } from '../../core/secret.ts';
import { extendBatchable } from '../batched-write.ts';
import type { Change, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { notesFrom, type Remark, remarksOf, withId } from '../note-ids.ts';
import type { Validator } from './atomic-write.ts';
import { editResource, type TextState, textOf } from './edit.ts';
import { dialectOf } from './ini-dialects.ts';
import { continuationFix, formatLines, listIniNotes, listOverrides, listRepeatedKeys } from './ini-notes.ts';
import { type DeclaredKeys, isRespelling, planIniEdit } from './ini-plan.ts';
import {
  type EditedIni,
  findKeyLines,
  type IniEdit,
  parseForEdit,
  withIniValues,
  withoutIniSection,
} from './ini-text.ts';
import type { DeclaredValue } from './ini-values.ts';
import { mentionsAnyOf } from './mentions.ts';
import { validateOwnership } from './ownership.ts';
import { absolutePath } from './paths.ts';
import { fromByteString, toByteString } from './text-lines.ts';

export type IniValue = string | number | boolean | Secret<string>;

export interface IniOptions {
  /** The name between the brackets. Default: the keys above the first section. */
  readonly section?: string;
  /**
   * The keys to manage. A list repeats the key, `true` is written as `true`, and `null` removes the key. A value gets the
   * quotes that a recognized program needs, unless it has them.
   */
  readonly values: Readonly<Record<string, IniValue | readonly IniValue[] | null>>;
  /** Keys to write without a value, such as `skip-name-resolve` in my.cnf. */
  readonly bareKeys?: readonly string[];
  /** What stands between the key and the value in a new line. Default: ` = `, or `=` in a file of shell variables. */
  readonly separator?: '=' | ' = ';
  /**
   * How the file's reader continues a value on the next line: never, after a backslash, or on a line that is indented
   * further than its key, as in Python's configparser. Default: recognized for common programs, and otherwise guessed.
   */
  readonly continuation?: 'none' | 'backslash' | 'indent';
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
 * await ensure(ini('/etc/mysql/mariadb.conf.d/50-server.cnf', { section: 'mysqld', values: { max_connections: 500 } }));
 * ```
 */
export function ini(path: string, options: IniOptions): Resource<TextState> {
  const { section, bareKeys = [], separator = ' = ', mode, validate } = options;
  if (section !== undefined) checkSection(path, section);
  if (separator.trim() !== '=') throw badInput(`ini ${path}: the separator is not =`, { fix: "use '=' or ' = '" });
  checkContinuation(path, options.continuation);
  validateOwnership({ mode });

  const values = parseValues(path, options);
  const keys = [...Object.keys(options.values), ...bareKeys];

  const hasSecret = [...values.values()].flat().some((value) => value?.isSecret === true);
  const name = `${section === undefined ? '' : `[${section}] `}${keys.join(', ')}`;
  const declared: DeclaredKeys = {
    path,
    section,
    values,
    separator: options.separator,
    continuation: options.continuation,
  };
  const singles = Object.entries(options.values)
    .filter(([, value]) => value !== null && !Array.isArray(value))
    .map(([key]) => toByteString(key));
  const texts = [...values].map(([key, list]) => [key, list.map((value) => value?.text ?? null)]);
  const apply = (text: string): EditedIni => withIniValues(text, planIniEdit(text, declared).edit);

  const resource = editResource('ini', path, name, {
    action: 'write keys',
    edit: (before) => apply(before).text,
    concerns: mentionsAnyOf(keys),
    create: options.create === true ? (mode ?? (hasSecret ? 0o600 : 0o644)) : undefined,
    mode,
    validate,
    isSecret: hasSecret,
    touchesOtherValues: true,
    replacesLines: true,
    evidence: evidenceOf([section, texts], [absolutePath('ini', path)]),
  });

  return extendBatchable(resource, {
    probe: {
      ...resource.probe,
      ...notesFrom((state: TextState) => [
        ...remarksOf(resource.probe, state),
        ...listRemarks(textOf(state), declared),
      ]),
      // The declared values are the same, so the operator decides when a running program reads the file again.
      notifies: (state) =>
        !isRespelling(textOf(state), declared) || (state.type === 'file' && state.mode !== (mode ?? state.mode)),
    },
    diff(state, prior) {
      const changes = resource.diff(state, prior);
      return changes.length === 0 ? changes : [...changes, ...listDetails(textOf(state), declared)];
    },
    refuse(state) {
      const text = textOf(state);
      const { edit, faults } = planIniEdit(text, declared);
      const error = resource.refuse?.(state) ?? obstacleError(path, withIniValues(text, edit));
      return error ?? [...faults, ...listRepeatedKeys(path, text, edit, singles)].map(refuseFault).find(Boolean);
    },
  });
}

function parseValues(path: string, options: IniOptions): DeclaredKeys['values'] {
  const { bareKeys = [] } = options;
  const lists = Object.entries(options.values).map(
    ([key, value]) => [key, value === null ? [] : [value].flat()] as const,
  );
  const keys = [...Object.keys(options.values), ...bareKeys];
  if (keys.length === 0) throw badInput(`ini ${path}: values is empty`, { fix: 'list at least one key' });
  const repeated = keys.find((key, i) => keys.indexOf(key) !== i);
  if (repeated !== undefined)
    throw badInput(`ini ${path}: ${repeated} is listed twice`, { fix: 'list it once, in values or in bareKeys' });
  return new Map<string, readonly (DeclaredValue | null)[]>([
    ...lists.map(([key, list]) => [formatKey(path, key), list.map((value) => formatValue(path, key, value))] as const),
    ...bareKeys.map((key) => [formatKey(path, key), [null]] as const),
  ]);
}

function listRemarks(text: string, declared: DeclaredKeys): readonly Remark[] {
  const { path } = declared;
  const { edit } = planIniEdit(text, declared);
  const notes = listIniNotes(text, edit).map((note) => `ini ${path}: ${note}`);
  return [...withId('ini-other-lines', notes), ...listOverrides(path, withIniValues(text, edit).text, edit)];
}

/** Lists what the change line would not show: the surplus lines of a key, and a change that no handler follows. */
function listDetails(text: string, declared: DeclaredKeys): readonly Change[] {
  const { edit } = planIniEdit(text, declared);
  const isRespelled = isRespelling(text, declared) && withIniValues(text, edit).text !== text;
  return [
    ...describeRemovals(text, edit),
    ...(isRespelled ? ['correct the spelling only (restart the program yourself)'] : []),
  ].map((path) => ({ path, isDetail: true }));
}

function describeRemovals(text: string, edit: IniEdit): readonly string[] {
  const lines = parseForEdit(text, edit);
  return [...edit.values].flatMap(([key, list]) => {
    const own = findKeyLines(lines, key, edit);
    const surplus = own.length > 1 ? own.slice(list.length) : [];
    return surplus.length === 0 ? [] : `remove ${fromByteString(key)} in ${formatLines(surplus)}`;
  });
}

/** The message quotes no line, because the file may hold secrets. */
function obstacleError(path: string, { obstacle }: EditedIni): KonvergeError | undefined {
  if (obstacle === undefined) return undefined;
  if (obstacle.reason === 'lone CR')
    return refused(`${path} has lines that end in a lone CR`, { fix: 'convert the line endings to LF or CRLF' });
  const line = obstacle.number === undefined ? 'a new line' : `line ${obstacle.number}`;
  if (obstacle.reason === 'open quote') {
    return refused(`${line} of ${path} has a quote that is never closed`, {
      fix: "correct that line, or set continuation: 'none' if the file's reader knows no quotes",
    });
  }
  if (obstacle.reason === 'more than a value') {
    return refused(`${line} of ${path} has more than one assignment, or an open quote`, {
      fix: "put each variable on a line of its own, or set continuation: 'none' if the value is the rest of the line",
    });
  }
  if (obstacle.reason === 'unclear') {
    const key = fromByteString(obstacle.key);
    return refused(`${line} of ${path} may be a key, or part of the value of ${key} that is to be removed`, {
      fix: continuationFix,
    });
  }
  return refused(`the edit would change whether ${line} of ${path} is part of the value above it`, {
    fix: 'remove a backslash at the end of that value, or correct the indentation; continuation sets how values continue',
  });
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
  { validate, continuation }: Pick<IniOptions, 'validate' | 'continuation'> = {},
): Resource<TextState> {
  checkSection(path, section);
  checkContinuation(path, continuation);
  const dialect = dialectOf(path, section, continuation);
  const edit = (before: string): EditedIni => withoutIniSection(before, toByteString(section), dialect);
  const resource = editResource('ini', path, `no [${section}]`, {
    action: 'remove section',
    edit: (before) => edit(before).text,
    validate,
    touchesOtherValues: true,
    replacesLines: true,
  });
  return extendBatchable(resource, {
    refuse: (state) => resource.refuse?.(state) ?? obstacleError(path, edit(textOf(state))),
  });
}

function checkContinuation(path: string, continuation: string | undefined): void {
  if (continuation === undefined || ['none', 'backslash', 'indent'].includes(continuation)) return;
  throw badInput(`ini ${path}: ${JSON.stringify(continuation)} is not a kind of continuation`, {
    fix: continuationFix,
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

function formatValue(path: string, key: string, value: IniValue): DeclaredValue {
  const plain = isSecret<string>(value) ? reveal(value) : value;
  const isScalar = typeof plain === 'string' || typeof plain === 'boolean' || Number.isFinite(plain);
  if (isScalar && isTrimmedLine(String(plain))) return { text: toByteString(String(plain)), isSecret: isSecret(value) };
  throw badInput(`ini ${path}: the value of ${key} is missing, has several lines, or starts or ends with a space`, {
    fix: 'use one line, with the quotes that the program expects; null removes the key',
  });
}
