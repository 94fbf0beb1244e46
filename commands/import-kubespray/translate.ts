import { resolveValue, stringify } from '../../lib/ansible/jinja.ts';
import type { Vars } from '../../lib/ansible/parsed-inventory.ts';
import { isPlainMap } from '../../lib/core/objects.ts';
import { redact } from '../../lib/core/secret.ts';
import { hasUrlCredentials } from '../../lib/core/url-credentials.ts';
import { isFreeForm } from '../../lib/inventory/free-form.ts';
import { keysAt } from '../../lib/inventory/schema-paths.ts';
import { isSensitive, type Origin, type VarPath, type VarTree } from '../../lib/inventory/tree.ts';
import { isEmpty, isOff, type VarLookup } from './converters.ts';
import type { VarMapping } from './mapping.ts';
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
export interface UntranslatedVar extends KubesprayVar {
  readonly alternative: string;
}

export interface Translation {
  readonly translated: readonly TranslatedVar[];
  readonly untranslated: readonly UntranslatedVar[];
  /** The names that are in neither the schema nor the Kubespray tables. */
  readonly unknown: readonly string[];
}

export const knownNames: ReadonlySet<string> = new Set([
  ...varMappings.map(({ from }) => from),
  ...unsupportedVars.map(({ name }) => name),
]);

export const createLookup =
  (vars: Vars): VarLookup =>
  (name) =>
    resolveValue(vars.get(name), vars);

/** Translates one host's Kubespray vars to vars of `schema`. Vars that are already in the schema are skipped. */
export function translateVars(vars: Vars, schema: unknown): Translation {
  const schemaKeys = keysAt(schema, []) ?? [];
  const lookUp = createLookup(vars);
  const translated = new Map<string, TranslatedVar>();
  const untranslated = new Map<string, UntranslatedVar>();
  for (const mapping of varMappings) {
    const path = mapping.to.split('.');
    const variable = readVar(mapping.from, vars, () => isFreeForm(schema, path));
    if (variable === undefined || !schemaKeys.includes(path[0] ?? '') || mapping.when?.(lookUp) === false) continue;
    const { value, rest } = applyMapping(mapping, variable, lookUp);
    if (rest !== undefined) untranslated.set(mapping.from, rest);
    // Several vars can each contribute keys to one map.
    const key = isPlainMap(value) ? `${mapping.to} ${mapping.from}` : mapping.to;
    if (value !== undefined) translated.set(key, { ...variable, path, value });
  }
  for (const unsupported of unsupportedVars) {
    const variable = readVar(unsupported.name, vars);
    if (variable === undefined || schemaKeys.includes(unsupported.name)) continue;
    if (requestsFeature(unsupported, variable.value, lookUp))
      untranslated.set(unsupported.name, { ...variable, alternative: unsupported.alternative });
  }
  const unknown = [...vars.keys()].filter((name) => !knownNames.has(name) && !schemaKeys.includes(name));
  return { translated: [...translated.values()], untranslated: [...untranslated.values()], unknown };
}

type ResolvedVar = KubesprayVar & { readonly value: unknown };

/** Returns the converted value, and the part of the var that needs manual work. */
function applyMapping(
  { to, convert, dropped }: VarMapping,
  variable: ResolvedVar,
  lookUp: VarLookup,
): { readonly value?: unknown; readonly rest?: UntranslatedVar } {
  if (variable.value === undefined) return { rest: { ...variable, alternative: `set ${to} manually` } };
  if (isEmpty(variable.value)) return {};
  const value = convert === undefined ? variable.value : convert(variable.value, lookUp);
  const parts = dropped?.list(variable.value, lookUp) ?? [];
  if (dropped === undefined || parts.length === 0) return { value };
  return { value, rest: { ...variable, text: parts.join(', '), alternative: dropped.alternative } };
}

/** `value` is undefined if it cannot be resolved, or is sensitive and must not be copied to another file. */
function readVar(name: string, vars: Vars, isForHelm?: () => boolean): ResolvedVar | undefined {
  const tree = vars.get(name);
  if (tree === undefined || isDisabled(name, tree, vars)) return undefined;
  if (isSensitive(tree)) return { name, origin: tree.origin, text: mask, value: undefined };
  const plain = resolveValue(tree, vars);
  const value = isPlainMap(plain) && isForHelm?.() === true ? resolveValue(tree, vars, true) : plain;
  const text = value === undefined ? '{{ … }}' : formatValue(value);
  return { name, origin: tree.origin, text, value: hasUrlCredentials(stringify(value)) ? undefined : value };
}

/** Recognizes the expressions of Kubespray's sample inventory that have no effect of their own. */
function isDisabled(name: string, tree: VarTree, vars: Vars): boolean {
  if (tree.kind === 'map') return isOff(resolveValue(tree.entries.get('enabled'), vars));
  // It only wraps kube_proxy_nodeport_addresses_cidr in a list.
  return tree.kind === 'leaf' && stringify(tree.value).includes(`if ${name}_cidr is defined`);
}

const mask = '•••••';
const maxValueLength = 48;

/** Formats a value for one line of output, masking credentials in URLs and in fields. */
export function formatValue(value: unknown): string {
  const maskField = (key: string, field: unknown): unknown => (/^(?:password|auth|token)$/i.test(key) ? mask : field);
  const text = redact(typeof value === 'string' ? value : (JSON.stringify(value, maskField) ?? ''));
  return text.length > maxValueLength ? `${text.slice(0, maxValueLength)}…` : text;
}

export const formatUntranslated = ({ name, text, alternative }: UntranslatedVar): string =>
  `${name}: ${text} (${alternative})`;
