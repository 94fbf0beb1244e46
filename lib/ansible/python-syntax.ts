import { type Document, visit } from 'yaml';
import { parseYamlDocument, yamlToValue } from '../core/yaml.ts';
import { type LeafTree, type Origin, toVarTree, type VarTree } from '../inventory/tree.ts';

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
  return typeof value === 'object' && value !== null ? toVarTree(value, origin) : undefined;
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
