import { isObject } from '../core/objects.ts';
import { untaggedText, type VarTree } from '../inventory/tree.ts';
import type { Vars } from './parsed-inventory.ts';

/** A longer chain of references is taken to be a cycle. */
const maxDepth = 8;

export const hasExpression = (text: string): boolean => /\{\{|\{%/.test(text);

/**
 * Returns a var's plain value with `{{ name }}` references substituted, because every Kubespray inventory has
 * `dns_domain: "{{ cluster_name }}"`. A number that would lose digits (1.30) stays a string. Returns undefined if the
 * value is encrypted or contains any other expression. With `forHelm`, scalars such as `no` and 0644 follow YAML 1.1.
 */
export const resolveValue = (tree: VarTree | undefined, vars: Vars, forHelm = false): unknown =>
  resolve(tree, { vars, forHelm, remaining: maxExpansion }, 0);

/** A few references that each repeat the next can expand to more than fits in memory. Counted in characters. */
const maxExpansion = 1_000_000;

interface Expansion {
  readonly vars: Vars;
  readonly forHelm: boolean;
  remaining: number;
}

function resolve(tree: VarTree | undefined, expansion: Expansion, depth: number): unknown {
  if (tree === undefined || depth > maxDepth || expansion.remaining < 0) return undefined;
  expansion.remaining -= 1;
  if (tree.kind === 'list') {
    const items = tree.items.map((item) => resolve(item, expansion, depth));
    return items.includes(undefined) ? undefined : items;
  }
  if (tree.kind === 'map') {
    const entries = [...tree.entries].map(([key, child]) => [key, resolve(child, expansion, depth)] as const);
    return entries.some(([, value]) => value === undefined) ? undefined : Object.fromEntries(entries);
  }
  if (tree.vault === true) return undefined;
  const { value, source } = tree;
  if (expansion.forHelm && (tree.goValue !== undefined || typeof value === 'number')) return tree.goValue ?? value;
  if (typeof value === 'number' && source !== undefined && String(value) !== source) return source;
  const text = untaggedText(tree);
  if (text !== undefined) return substitute(text, expansion, depth);
  if (typeof value === 'string') expansion.remaining -= value.length;
  return value;
}

function substitute(text: string, expansion: Expansion, depth: number): unknown {
  expansion.remaining -= text.length;
  const lookUp = (name: string): unknown => resolve(expansion.vars.get(name), expansion, depth + 1);
  // A lone reference keeps the type of its value. Within a string, only scalars are substituted.
  const loneName = /^\{\{\s*(\w+)\s*\}\}$/.exec(text)?.[1];
  if (loneName !== undefined) return lookUp(loneName);
  const result = text.replaceAll(/\{\{\s*(\w+)\s*\}\}/g, (reference, name: string) => {
    const value = lookUp(name);
    return typeof value === 'string' || typeof value === 'number' ? String(value) : reference;
  });
  return hasExpression(result) ? undefined : result;
}

/** Objects become JSON, because `String()` throws on a map with a key such as `toString`. */
export const stringify = (value: unknown): string => (isObject(value) ? JSON.stringify(value) : String(value));

/** Tests for the values that YAML 1.1 and Ansible treat as true. */
export const isTruthy = (value: unknown): boolean => /^(true|yes|on|y|t|1|1\.0)$/i.test(stringify(value));
