import type { VarTree } from '../inventory/tree.ts';
import type { Vars } from './parsed-inventory.ts';

/** More is a circle. */
const deepest = 8;

/** A value as it is meant; absent = it is encrypted, or holds an expression that only Ansible can work out. */
export interface Meant {
  readonly value: unknown;
}

/**
 * The plain value of a var, with `{{ name }}` put in from the other vars: `dns_domain: "{{ cluster_name }}"` is in every
 * inventory of Kubespray. A number whose digits would be lost (1.30) stays the text that was written.
 */
export function meantBy(tree: VarTree, vars: Vars, depth = 0): Meant | undefined {
  if (depth > deepest) return undefined;
  if (tree.kind === 'list') {
    const items = tree.items.map((item) => meantBy(item, vars, depth + 1));
    return items.every((item) => item !== undefined) ? { value: items.map(({ value }) => value) } : undefined;
  }
  if (tree.kind === 'map') {
    const entries = [...tree.entries].map(([key, child]) => [key, meantBy(child, vars, depth + 1)?.value] as const);
    return entries.some(([, value]) => value === undefined) ? undefined : { value: Object.fromEntries(entries) };
  }
  if (tree.vault === true || tree.value === undefined) return undefined;
  const { value, source } = tree;
  if (typeof value === 'number' && source !== undefined && String(value) !== source) return { value: source };
  return typeof value === 'string' ? filledIn(value, vars, depth) : { value };
}

function filledIn(text: string, vars: Vars, depth: number): Meant | undefined {
  const named = (name: string): Meant | undefined => {
    const tree = vars.get(name);
    return tree === undefined ? undefined : meantBy(tree, vars, depth + 1);
  };
  const whole = /^\{\{\s*(\w+)\s*\}\}$/.exec(text)?.[1];
  // Alone it stands for the value itself, be it a list; among other text for its words.
  if (whole !== undefined) return named(whole);
  const filled = text.replaceAll(/\{\{\s*(\w+)\s*\}\}/g, (all, name: string) => {
    const value = named(name)?.value;
    return typeof value === 'string' || typeof value === 'number' ? String(value) : all;
  });
  return /\{\{|\{%/.test(filled) ? undefined : { value: filled };
}
