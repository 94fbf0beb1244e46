import { isDeepStrictEqual } from 'node:util';
import { type Document, visit } from 'yaml';
import { explainSyntaxError, findConfusingCharacter } from '../core/characters.ts';
import { isObject } from '../core/objects.ts';
import { splitWords } from '../core/shell-words.ts';
import { didYouMean } from '../core/suggest.ts';
import { parseYamlDocument, yamlToValue } from '../core/yaml.ts';
import type { LocatedNote } from '../inventory/problems.ts';
import { formatOrigin, type LeafTree, type Origin, toPlainValue, toVarTree, type VarTree } from '../inventory/tree.ts';
import { resolveEnvTag } from '../inventory/yaml-tree.ts';
import type { Environment } from '../secrets/identity.ts';
import {
  addHosts,
  addProblem,
  emptyInventory,
  getOrAddGroup,
  type ParsedGroup,
  type ParsedInventory,
  type Vars,
} from './parsed-inventory.ts';
import { readPythonLiteral } from './python-literal.ts';

interface Section {
  readonly group: ParsedGroup;
  readonly kind: 'hosts' | 'children' | 'vars';
}

interface IniContext {
  readonly inventory: ParsedInventory;
  readonly env: Environment;
  /** Groups that are referenced as a child or by a `:vars` section, but not defined so far. */
  readonly undefinedGroups: Map<string, { readonly origin: Origin; readonly fix: string }>;
  /** Ansible adds a child that is not defined so far when it reaches its section, which decides the order of hosts. */
  readonly pendingParents: Map<string, (readonly [ParsedGroup, Origin])[]>;
}

const maxLineLength = 250_000;

/** Parses the format of Ansible's `ini` inventory plugin: groups, `[g:children]`, `[g:vars]`, host ranges and comments. */
export function parseIniInventory(
  text: string,
  file: string,
  env: Environment,
  inventory: ParsedInventory = emptyInventory(),
): ParsedInventory {
  const context: IniContext = { inventory, env, undefinedGroups: new Map(), pendingParents: new Map() };
  let section: Section | undefined;
  let isSkipping = false;

  for (const [i, raw] of text.split('\n').entries()) {
    const line = raw.trim();
    const origin: Origin = { file, line: i + 1, column: Math.max(1, raw.search(/\S/) + 1) };
    if (line === '' || line.startsWith('#') || line.startsWith(';')) continue;
    if (line.length > maxLineLength) {
      addProblem(
        inventory,
        origin,
        `the line is longer than the limit of ${maxLineLength} characters`,
        'move long values to group_vars',
      );
      continue;
    }

    const cause = explainSyntaxError(structureOf(line, section));
    if (cause !== undefined) addProblem(inventory, origin, `the line ${cause.message}`, cause.fix);

    if (isHeader(line)) {
      section = cause === undefined ? parseHeader(line, origin, context) : undefined;
      // The lines of an invalid section would only add false problems.
      isSkipping = section === undefined;
    } else if (isSkipping || cause !== undefined) continue;
    else if (section?.kind === 'children') parseChildLine(line, section.group, origin, context);
    else if (section?.kind === 'vars') parseVarLine(line, section.group, origin, context);
    else parseHostLine(line, section?.group ?? getOrAddGroup(inventory, 'ungrouped', origin), origin, context);
  }

  const defined = [...inventory.groups.keys()].filter((name) => !context.undefinedGroups.has(name));
  for (const [name, { origin, fix }] of context.undefinedGroups)
    addProblem(inventory, origin, `unknown group '${name}'`, didYouMean(name, defined) ?? fix);
  return inventory;
}

/** A host may start with a bracket too, as in `[2001:db8::1]:22` and `[a:c].example.com`. */
const isHeader = (line: string): boolean => /^\[[^\]]*\]\s*(?:[#;].*)?$|^\[[\w-]+(?::(?:vars|children))?$/.test(line);

/** Returns the part of a line that names groups and hosts. The rest may hold the vars of other tools. */
function structureOf(line: string, section: Section | undefined): string {
  if (isHeader(line) || section?.kind === 'children') return line;
  return section?.kind === 'vars' ? '' : (line.split(/[ \t]/, 1)[0] ?? '');
}

function parseHeader(line: string, origin: Origin, context: IniContext): Section | undefined {
  const { inventory, undefinedGroups, pendingParents } = context;
  const [, name, kind = 'hosts'] = /^\[([^:\]\s]+)(?::(\w+))?\]/.exec(line) ?? [];
  if (name === undefined || (kind !== 'hosts' && kind !== 'children' && kind !== 'vars')) {
    addProblem(inventory, origin, `${line} is not a valid section`, 'use [group], [group:children] or [group:vars]');
    return undefined;
  }
  if (kind !== 'vars') {
    for (const [parent, place] of pendingParents.get(name) ?? []) parent.children.set(name, place);
    pendingParents.delete(name);
    undefinedGroups.delete(name);
  } else if (!inventory.groups.has(name) && name !== 'all' && name !== 'ungrouped')
    undefinedGroups.set(name, { origin, fix: `add a section [${name}] before its vars` });
  return { group: getOrAddGroup(inventory, name, origin), kind };
}

function parseChildLine(line: string, parent: ParsedGroup, origin: Origin, context: IniContext): void {
  const { inventory, undefinedGroups, pendingParents } = context;
  const name = /^([^:\]\s]+)\s*(?:#.*)?$/.exec(line)?.[1];
  if (name === undefined)
    return addProblem(inventory, origin, `'${line}' is not a valid group name`, 'write one group per line');
  if (inventory.groups.has(name)) return void parent.children.set(name, origin);
  if (!undefinedGroups.has(name)) undefinedGroups.set(name, { origin, fix: `add a section [${name}]` });
  pendingParents.getOrInsertComputed(name, () => []).push([parent, origin]);
}

function parseVarLine(line: string, group: ParsedGroup, origin: Origin, context: IniContext): void {
  const equals = line.indexOf('=');
  if (equals <= 0) return addProblem(context.inventory, origin, `'${line}' is not an assignment`, 'write name=value');
  const name = line.slice(0, equals).trim();
  const value = parseValue(name, line.slice(equals + 1).trim(), origin, context);
  const { notes } = context.inventory;
  const previous = group.vars.get(name);
  if (previous !== undefined)
    notes.push({
      origin,
      path: [name],
      message: `is set twice, first at ${formatOrigin(previous.origin)}; the last value is used`,
    });
  const isUnquoted = value.kind === 'leaf' && value.value === line.slice(equals + 1).trim();
  if (isUnquoted && /[ \t][#;]/.test(line.slice(equals))) {
    const message = 'the comment after it is part of its value, as in Ansible';
    notes.push({ origin, path: [name], message, fix: 'move the comment to a line of its own, or quote the value' });
  }
  group.vars.set(name, value);
}

function parseHostLine(line: string, group: ParsedGroup, origin: Origin, context: IniContext): void {
  const { inventory } = context;
  // The space in `name=!env NAME` does not separate words.
  const words = splitWords(line.replaceAll(/(=!env) +(?=\w+(?:\s|$))/g, '$1\\ '));
  if (words === undefined)
    return addProblem(inventory, origin, 'a quote is not closed', 'close it, or escape a literal quote with \\');
  const [pattern = '', ...assignments] = words;
  const vars: Vars = new Map();
  for (const word of assignments) {
    const equals = word.indexOf('=');
    const name = word.slice(0, equals);
    if (equals > 0) vars.set(name, parseValue(name, word.slice(equals + 1), origin, context));
    // The message omits the word, which may be part of an unquoted password.
    else
      addProblem(inventory, origin, 'expected name=value pairs after the host', 'quote values with spaces: name="a b"');
  }
  addHosts(inventory, group, pattern, vars, origin);
}

/** Parses the text after `name=`: a Python literal as in Ansible, or konverge's `!env NAME`. */
function parseValue(name: string, text: string, origin: Origin, { inventory, env }: IniContext): VarTree {
  const variable = /^!env\s+(\w+)$/.exec(text)?.[1];
  const confusing = findConfusingCharacter(name, 'plain') ?? findConfusingCharacter(text, 'plain');
  if (confusing !== undefined) inventory.notes.push({ origin, path: [name], ...confusing, isConfusing: true });
  if (variable !== undefined)
    return resolveEnvTag(variable, env, { origin, path: [name], problems: inventory.problems });

  const value = parseIniValue(text, origin);
  if (!isDeepStrictEqual(toPlainValue(value), readPythonLiteral(text)))
    inventory.notes.push({ origin, path: [name], ...misreadLiteral });
  return value;
}

/** The message does not quote it, because it may be a password. */
const misreadLiteral = {
  message: 'has another value in Ansible, which reads it as a Python literal if it can, and otherwise as text',
  fix: "write it as 1000, 0.5, 'text' without escapes or ['a', 'b'], or move it to a YAML file in group_vars or host_vars",
  faultId: 'ini-literal',
} as const;

/** Returns the name of the var if the note is about a value that Ansible reads differently. */
export const misreadVarOf = ({ faultId, path }: LocatedNote): string | undefined =>
  faultId === misreadLiteral.faultId ? String(path[0]) : undefined;

/**
 * Parses an INI value as a Python literal (number, quoted string, True, None, list, dict), or else keeps it as a string.
 * As in Ansible, a trailing comment is removed after a literal but kept after a plain string.
 */
export function parseIniValue(text: string, origin: Origin): VarTree {
  const stripped = stripComment(text);
  return (
    parseScalar(text, origin) ??
    parseScalar(stripped, origin) ??
    parseCollection(stripped, origin) ?? { kind: 'leaf', origin, value: text }
  );
}

/** Cuts the text at the first unquoted `#`, if whitespace precedes it. */
function stripComment(text: string): string {
  const piece = /'[^']*'|"[^"]*"|#|[^'"#]+/gy;
  for (let start = 0, match = piece.exec(text); match !== null; start = piece.lastIndex, match = piece.exec(text)) {
    if (match[0] === '#') return /\s/.test(text.charAt(start - 1)) ? text.slice(0, start).trimEnd() : text;
  }
  return text;
}

const constants = new Map<string, unknown>([
  ['True', true],
  ['False', false],
  ['None', null],
]);

function parseScalar(text: string, origin: Origin): LeafTree | undefined {
  if (constants.has(text)) return { kind: 'leaf', origin, value: constants.get(text), source: text };
  // Python does not allow leading zeros.
  if (/^[-+]?(?:0|[1-9]\d*)(?:\.\d*)?(?:[eE][-+]?\d+)?$/.test(text)) {
    return { kind: 'leaf', origin, value: Number(text), source: text };
  }
  const quoted = /^'((?:[^'\\]|\\.)*)'$|^"((?:[^"\\]|\\.)*)"$/s.exec(text);
  if (quoted === null) return undefined;
  return { kind: 'leaf', origin, value: (quoted[1] ?? quoted[2] ?? '').replaceAll(/\\(['"\\])/g, '$1') };
}

/** Parses a list or dict as YAML, which has the same syntax except for the names of the constants. */
function parseCollection(text: string, origin: Origin): VarTree | undefined {
  if (!/^(?:\[.*\]|\{.*\})$/s.test(text) || text.includes('{{')) return undefined;
  const yaml = text.replaceAll(/'[^']*'|"[^"]*"|\b(True|False|None)\b/g, (token, name?: string) =>
    name === undefined ? token : String(constants.get(name)),
  );
  const document = parseYamlDocument(yaml, { prettyErrors: false });
  // Python has no aliases, so a value that contains one is a string.
  if (document.errors.length > 0 || hasAlias(document)) return undefined;
  const value = yamlToValue(document);
  return isObject(value) ? toVarTree(value, origin) : undefined;
}

function hasAlias(document: Document): boolean {
  let hasAny = false;
  visit(document, {
    Alias() {
      hasAny = true;
      return visit.BREAK;
    },
  });
  return hasAny;
}
