import { keysAt } from '../../inventory/schema-paths.ts';
import { isSensitive, type Origin, type VarPath } from '../../inventory/tree.ts';
import { resolveValue } from '../jinja.ts';
import type { Vars } from '../parsed-inventory.ts';
import { requestsFeature, unsupportedVars } from './unsupported-vars.ts';
import { varMappings } from './var-mappings.ts';

interface KubesprayVar {
  readonly name: string;
  readonly origin: Origin;
  /** The value for display, masked if it is sensitive. */
  readonly text: string;
}

/** A Kubespray var with the path and value of its konverge equivalent. */
export interface TranslatedVar extends KubesprayVar {
  readonly path: VarPath;
  readonly value: unknown;
}

/** A Kubespray var that needs manual work, because it has no equivalent or its value cannot be resolved. */
interface UntranslatedVar extends KubesprayVar {
  readonly alternative: string;
}

export interface Translation {
  readonly translated: readonly TranslatedVar[];
  readonly untranslated: readonly UntranslatedVar[];
  /** The names that are in neither the schema nor the Kubespray tables. */
  readonly unknown: readonly string[];
}

/** Translates one host's Kubespray vars to vars of `schema`. Vars that are already in the schema are skipped. */
export function translateVars(vars: Vars, schema: unknown): Translation {
  const schemaKeys = keysAt(schema, []) ?? [];
  const lookUp = (name: string): unknown => resolveValue(vars.get(name), vars);
  const translated = new Map<string, TranslatedVar>();
  const untranslated = new Map<string, UntranslatedVar>();
  for (const { from, to, convert } of varMappings) {
    const path = to.split('.');
    const variable = schemaKeys.includes(path[0] ?? '') ? readVar(from, vars) : undefined;
    if (variable === undefined) continue;
    if (variable.value === undefined) untranslated.set(from, { ...variable, alternative: `set ${to} manually` });
    else {
      const value = convert === undefined ? variable.value : convert(variable.value, lookUp);
      if (value !== undefined) translated.set(to, { ...variable, path, value });
    }
  }
  for (const unsupported of unsupportedVars) {
    const variable = readVar(unsupported.name, vars);
    if (variable === undefined || schemaKeys.includes(unsupported.name)) continue;
    if (variable.value === undefined || requestsFeature(unsupported, variable.value))
      untranslated.set(unsupported.name, { ...variable, alternative: unsupported.alternative });
  }
  const known = new Set([
    ...varMappings.map(({ from }) => from),
    ...unsupportedVars.map(({ name }) => name),
    ...schemaKeys,
  ]);
  const unknown = [...vars.keys()].filter((name) => !known.has(name));
  return { translated: [...translated.values()], untranslated: [...untranslated.values()], unknown };
}

/** `value` is undefined if it cannot be resolved, or is sensitive and must not be copied to another file. */
function readVar(name: string, vars: Vars): (KubesprayVar & { readonly value: unknown }) | undefined {
  const tree = vars.get(name);
  if (tree === undefined) return undefined;
  if (isSensitive(tree)) return { name, origin: tree.origin, text: '•••••', value: undefined };
  const value = resolveValue(tree, vars);
  return { name, origin: tree.origin, text: value === undefined ? '{{ … }}' : formatValue(value), value };
}

const maxValueLength = 48;

/** Formats a value for one line of output, masking credentials in URLs. */
export function formatValue(value: unknown): string {
  const raw = typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
  const text = raw.replaceAll(/\/\/[^/@\s"]+@/g, '//•••••@');
  return text.length > maxValueLength ? `${text.slice(0, maxValueLength)}…` : text;
}

export const formatUntranslated = ({ name, text, alternative }: UntranslatedVar): string =>
  `${name}: ${text} (${alternative})`;
