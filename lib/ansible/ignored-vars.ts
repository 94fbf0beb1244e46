import type { LocatedNote } from '../inventory/problems.ts';
import { keysAt } from '../inventory/schema-paths.ts';
import { formatOrigin, type Origin, type VarPath } from '../inventory/tree.ts';
import { reachNames } from './connection-vars.ts';
import { meantBy } from './jinja.ts';
import { type Left, shortText, type Translated, type Translation, translate } from './kubespray/translate.ts';
import type { Vars } from './parsed-inventory.ts';

/** Names that are some other tool's, though a var here is called the same. */
const wayOut = 'konverge_ignore';

/** The vars that the schema knows, but for those that `konverge_ignore` names. */
export function keptVars(vars: Vars, schema: unknown): Vars {
  const known = keysAt(schema, []);
  const tree = vars.get(wayOut);
  const given = tree === undefined ? [] : [meantBy(tree, vars)?.value].flat().map(String);
  const others = given.flatMap((names) => names.split(/[\s,]+/));
  const isOurs = (name: string): boolean =>
    !reachNames.has(name) && !name.startsWith('ansible_') && name !== wayOut && !others.includes(name);
  return new Map([...vars].filter(([name]) => isOurs(name) && known?.includes(name) !== false));
}

/** How a var gets out of the way that is meant for somebody else. */
export const outOfTheWay = (name: string): string =>
  `if '${name}' is meant for another tool, write ${wayOut}=${name} into [all:vars]`;

export interface LeftOut {
  readonly hosts: readonly string[];
  readonly varsOf: (host: string) => Vars;
  readonly schema: unknown;
  /** the inventory file */
  readonly file: Origin;
  /** our var, as it is now */
  readonly valueAt: (host: string, path: VarPath) => unknown;
}

/**
 * A word on all that does not count: first what is said in other words here and has another value, then what has no
 * counterpart and would be missed, then the others by number.
 */
export function leftOutNotes({ hosts, varsOf, schema, file, valueAt }: LeftOut): readonly LocatedNote[] {
  if (keysAt(schema, []) === undefined) return [];
  const steering = new Map<string, Map<string, Origin>>();
  const differing = new Set<string>();
  const left = new Set<string>();
  const rest = new Set<string>();
  for (const host of hosts) {
    const vars = varsOf(host);
    for (const [name, { origin }] of vars) {
      if (!name.startsWith('ansible_') || reachNames.has(name)) continue;
      steering.set(name, (steering.get(name) ?? new Map<string, Origin>()).set(formatOrigin(origin), origin));
    }
    const found = translate(vars, schema);
    for (const each of found.translated) {
      const here = valueAt(host, each.ours);
      if (!agrees(here, each.value)) differing.add(differingLine(each, here));
    }
    for (const each of found.left) left.add(leftLine(each));
    for (const name of restOf(found)) rest.add(name);
  }
  return [...[...steering].map(steeringNote), ...notesOf(file, differing, left, [...rest])];
}

/** Names that mean nothing here, those of Ansible's own left out. */
export const restOf = ({ rest }: Translation): readonly string[] =>
  rest.filter((name) => !name.startsWith('ansible_') && !reachNames.has(name) && name !== wayOut);

function notesOf(
  origin: Origin,
  differing: ReadonlySet<string>,
  left: ReadonlySet<string>,
  rest: readonly string[],
): readonly LocatedNote[] {
  const notes: LocatedNote[] = [];
  const add = (message: string, lines: Iterable<string> = [], fix?: string): void => {
    const text = [message, ...lines].join('\n      ');
    notes.push({ origin, path: [], message: text, ...(fix === undefined ? {} : { fix }) });
  };
  const fix = 'say them in our words; npx konverge import-kubespray writes them down';
  if (differing.size > 0) add('these settings have another name here, and another value:', differing, fix);
  if (left.size > 0) add('these settings have no counterpart here:', left);
  const names = rest.toSorted();
  const more = names.length > shown ? ` and ${names.length - shown} more` : '';
  if (names.length > 0) add(`no vars of konverge, ignored: ${names.slice(0, shown).join(', ')}${more}`);
  return notes;
}

const shown = 4;

const differingLine = ({ theirs, text, ours }: Translated, here: unknown): string =>
  `${theirs}: ${text} → ${ours.join('.')} (here ${here === undefined ? 'not set' : shortText(here)})`;

export const leftLine = ({ theirs, text, instead }: Left): string => `${theirs}: ${text} (${instead})`;

/** Whether what is said here holds all that is wished: of a map, the parts that are named. */
function agrees(here: unknown, wished: unknown): boolean {
  if (
    typeof here !== 'object' ||
    here === null ||
    typeof wished !== 'object' ||
    wished === null ||
    Array.isArray(here)
  ) {
    return JSON.stringify(here) === JSON.stringify(wished);
  }
  return Object.entries(wished).every(([key, value]) => agrees(Reflect.get(here, key), value));
}

function steeringNote([name, places]: readonly [string, ReadonlyMap<string, Origin>]): LocatedNote {
  const [origin = { file: '' }] = places.values();
  const more = places.size > 1 ? ` (here and in ${places.size - 1} more places)` : '';
  return { origin, path: [name], message: `has no meaning here, ignored${more}` };
}
