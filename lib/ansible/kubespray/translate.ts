import { keysAt } from '../../inventory/schema-paths.ts';
import { isSensitive, type Origin, type VarPath } from '../../inventory/tree.ts';
import { type Meant, meantBy } from '../jinja.ts';
import type { Vars } from '../parsed-inventory.ts';
import { asksFor, unsupportedVars } from './unsupported-vars.ts';
import { varMappings } from './var-mappings.ts';

interface Told {
  readonly theirs: string;
  readonly origin: Origin;
  /** their value, as text; one that was kept out of sight is masked */
  readonly text: string;
}

/** A var of theirs in our words. */
export interface Translated extends Told {
  readonly ours: VarPath;
  readonly value: unknown;
}

/** A var of theirs that has to be said by hand: its value is an expression, or nothing here stands for it. */
export interface Left extends Told {
  readonly instead: string;
}

export interface Translation {
  readonly translated: readonly Translated[];
  readonly left: readonly Left[];
  /** names that mean nothing here, and that nobody will miss */
  readonly rest: readonly string[];
}

/** What the vars of a host of Kubespray say in vars of `schema`. Those that the schema knows itself are passed over. */
export function translate(vars: Vars, schema: unknown): Translation {
  const known = keysAt(schema, []) ?? [];
  const translated = new Map<string, Translated>();
  const left = new Map<string, Left>();
  for (const each of varMappings.filter(({ to: ours }) => known.includes(ours.split('.')[0] ?? ''))) {
    const told = toldOf(each.from, vars);
    if (told === undefined) continue;
    if (told.meant === undefined) left.set(each.from, { ...told, instead: `say yourself: ${each.to}` });
    else {
      const value =
        each.convert === undefined ? told.meant.value : each.convert(told.meant.value, (name) => valueOf(name, vars));
      if (value !== undefined) translated.set(each.to, { ...told, ours: each.to.split('.'), value });
    }
  }
  for (const each of unsupportedVars) {
    const told = toldOf(each.name, vars);
    if (told === undefined || known.includes(each.name)) continue;
    if (told.meant === undefined || asksFor(each, told.meant.value))
      left.set(each.name, { ...told, instead: each.alternative });
  }
  const named = new Set([...varMappings.map(({ from }) => from), ...unsupportedVars.map(({ name }) => name)]);
  const rest = [...vars.keys()].filter((name) => !named.has(name) && !known.includes(name));
  return { translated: [...translated.values()], left: [...left.values()], rest };
}

function toldOf(theirs: string, vars: Vars): (Told & { readonly meant: Meant | undefined }) | undefined {
  const tree = vars.get(theirs);
  if (tree === undefined) return undefined;
  // What was kept out of sight is not to be written down somewhere else.
  const meant = isSensitive(tree) ? undefined : meantBy(tree, vars);
  const text = isSensitive(tree) ? '•••••' : meant === undefined ? '{{ … }}' : shortText(meant.value);
  return { theirs, origin: tree.origin, text, meant };
}

function valueOf(name: string, vars: Vars): unknown {
  const tree = vars.get(name);
  return tree === undefined ? undefined : meantBy(tree, vars)?.value;
}

const longest = 48;

/** A value on one line, whatever it is. A URL may hold a password. */
export function shortText(value: unknown): string {
  const text = (typeof value === 'string' ? value : (JSON.stringify(value) ?? '')).replaceAll(
    /\/\/[^/@\s"]+@/g,
    '//•••••@',
  );
  return text.length > longest ? `${text.slice(0, longest)}…` : text;
}
