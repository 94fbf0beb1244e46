// Chooses the dialect, the separator and the quotes of an edit. For shell variables, they depend on the file's content.

import { type Fault, fault } from '../../core/faults.ts';
import { type Continuation, type Dialect, dialectOf, shellVariables } from './ini-dialects.ts';
import { type IniLine, valueOf } from './ini-lines.ts';
import { parseVariables } from './ini-shell.ts';
import { findKeyLines, type IniEdit, parseForEdit } from './ini-text.ts';
import { type DeclaredValue, shellValues, type ValueSyntax } from './ini-values.ts';
import { fromByteString, toByteString, withoutMark } from './text-lines.ts';

export interface DeclaredKeys {
  readonly path: string;
  readonly section: string | undefined;
  /** By byte strings. `null` stands for the key without a value. */
  readonly values: ReadonlyMap<string, readonly (DeclaredValue | null)[]>;
  readonly separator: string | undefined;
  readonly continuation: Continuation | undefined;
}

export interface IniPlan {
  readonly edit: IniEdit;
  /** About the values that the program may read as something else. */
  readonly faults: readonly Fault[];
}

/** `text` is a byte string. */
export function planIniEdit(text: string, declared: DeclaredKeys): IniPlan {
  const literal = toLiteralEdit(text, declared);
  const syntax = literal.dialect.valueSyntax;
  if (syntax === undefined) return { edit: literal, faults: [] };

  const lines = parseForEdit(text, literal);
  const variables = new Set([...lines.flatMap(({ key }) => key ?? []), ...declared.values.keys()]);
  const faults: Fault[] = [];

  const spell = (key: string, value: DeclaredValue): string => {
    const spelling = syntax(value, variables);
    const isInFile = (): boolean => findKeyLines(lines, key, literal).some((line) => valueOf(line) === value.text);
    // If the file already has this text, its syntax is at work there.
    if (spelling.doubt !== undefined && ((value.isSecret && syntax !== unprovenShellValues) || !isInFile()))
      faults.push(doubtfulValue(declared.path, key, spelling.doubt));
    return spelling.text;
  };

  const values = new Map(
    [...declared.values].map(([key, list]) => [key, list.map((value) => value && spell(key, value))]),
  );
  return { edit: { ...literal, values }, faults };
}

const doubtfulValue = (path: string, key: string, doubt: string): Fault =>
  fault('ini-unquoted-value', {
    message: `the value of ${fromByteString(key)} has what the reader of ${path} may take for ${doubt}`,
    fix: "write the value with the quotes or escapes that the program expects; to write it as it is, accept ini-unquoted-value, or set continuation: 'none' for a file of variables",
  });

/** Whether the last lines of each key have the declared text, so that the edit changes at most their spelling. */
export function isRespelling(text: string, declared: DeclaredKeys): boolean {
  const literal = toLiteralEdit(text, declared);
  const lines = parseForEdit(text, literal);
  return [...literal.values].every(([key, list]) => {
    const own = findKeyLines(lines, key, literal);
    const current = literal.dialect.isShell === true && list.length === 1 ? own.slice(-1) : own;
    const hasValue = (line: IniLine, i: number): boolean =>
      (valueOf(line) ?? null) === list[i] && lines[line.number ?? 0]?.role !== 'continuation';
    const gainsExport = key.startsWith('export') && !own.some(({ fullName }) => fullName === key);
    return current.length === list.length && current.every(hasValue) && !gainsExport;
  });
}

/** Returns the edit with the values as they were declared. */
function toLiteralEdit(text: string, declared: DeclaredKeys): IniEdit {
  const { path, section, separator, continuation } = declared;
  const values = new Map([...declared.values].map(([key, list]) => [key, list.map((value) => value?.text ?? null)]));
  const shell = section === undefined && continuation !== 'indent' ? findShellStyle(text, declared) : undefined;
  return {
    section: section === undefined ? undefined : toByteString(section),
    values,
    separator: separator ?? shell?.separator ?? ' = ',
    dialect: shell?.dialect ?? dialectOf(path, section, continuation),
  };
}

const shellPath = /^\/etc\/(default|sysconfig|conf\.d)\/|^\/etc\/environment$|\.(envrc|sh)$/;

/** Its reader may be a shell, or `docker run --env-file`, which takes quotes for a part of the value. */
const envPath = /\.env$|\/\.env\.[^/]+$/;

const hasSpaces = ({ body, delimiter = 0 }: IniLine): boolean => /[ \t]/.test(body.charAt(delimiter - 1));
const isVariable = ({ body }: IniLine): boolean => /^(export )?[A-Z_][A-Z\d_]*=/.test(body);

/** Whether the line shows that the file's reader knows quotes. What the author has declared shows nothing. */
function showsShell(line: IniLine, { values }: DeclaredKeys): boolean {
  const { key = '', fullName = '' } = line;
  const isDeclared = values.get(fullName)?.some((value) => value?.text === valueOf(line)) === true;
  return fullName === key ? /^["']/.test(valueOf(line) ?? '') && !isDeclared : !values.has(fullName);
}

/** Returns undefined unless a shell may read the file. */
function findShellStyle(text: string, declared: DeclaredKeys): Pick<IniEdit, 'dialect' | 'separator'> | undefined {
  const { path, values, separator, continuation } = declared;
  const isByPath = shellPath.test(path) || envPath.test(path);
  if (!isByPath && dialectOf(path).continuation !== undefined) return undefined;

  const lines = parseVariables(withoutMark(text), continuation !== 'none');
  const keys = lines.filter(({ role }) => role === 'key');
  const others = keys.filter(({ key = '', fullName = '' }) => !values.has(key) && !values.has(fullName));
  const isSpaced = others.some(hasSpaces);
  if (lines.some(({ role }) => role === 'header') || !(isByPath || (!isSpaced && keys.some(isVariable))))
    return undefined;

  const knowsQuotes = shellPath.test(path) || keys.some((line) => showsShell(line, declared));
  const hasSyntax = continuation !== 'none' && separator !== ' = ' && !path.endsWith('.properties');
  const dialect: Dialect = {
    ...shellVariables,
    ...(continuation && { continuation }),
    ...(hasSyntax && { valueSyntax: knowsQuotes ? shellValues : unprovenShellValues }),
  };
  return { dialect, separator: isSpaced ? ' = ' : '=' };
}

/** For a file of `KEY=value` lines whose reader may know no quotes. */
const unprovenShellValues: ValueSyntax = (value, variables) => {
  const spelling = shellValues(value, variables);
  return spelling.text === value.text ? spelling : { text: value.text, doubt: 'shell syntax' };
};
