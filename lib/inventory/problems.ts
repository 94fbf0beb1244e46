import { type Diagnostic, KonvergeError } from '../core/errors.ts';
import { reportFault } from '../core/faults.ts';
import { groupBy } from '../core/objects.ts';
import { runState } from '../core/run.ts';
import { formatOrigin, listChildren, type Origin, type VarPath, type VarTree } from './tree.ts';

/** A warning about a location in the inventory. */
export interface LocatedNote {
  readonly origin: Origin;
  readonly path: VarPath;
  readonly message: string;
  readonly fix?: string;
  readonly host?: string;
  /** The key or value contains a character that looks like another, so it is probably misread. */
  readonly isConfusing?: true;
  /** Makes it the fault `ambiguous-var`. */
  readonly isFault?: true;
  /** Makes it the fault with this id. */
  readonly faultId?: string;
}

const ambiguousVar = { faultId: 'ambiguous-var' };

/** An error at a location in the inventory. It always has a fix. */
export type LocatedProblem = LocatedNote & Diagnostic;

/** Returns the problems of the values that could not be decrypted or evaluated. */
export function listValueProblems(tree: VarTree, path: VarPath = []): readonly LocatedProblem[] {
  if (tree.kind === 'leaf') return tree.problem === undefined ? [] : [{ origin: tree.origin, path, ...tree.problem }];
  return listChildren(tree).flatMap(([key, child]) => listValueProblems(child, [...path, key]));
}

/** A file that is not what it should be has a problem in every line. */
export const maxProblems = 100;

/** Creates one error that lists all problems, each with its own fix, and then the notes that may explain them. */
export function inventoryError(
  problems: readonly LocatedProblem[],
  hostCount: number,
  notes: readonly LocatedNote[] = [],
): KonvergeError {
  const entries = formatProblems(problems, hostCount);
  const effect = getValidationState().hasContactedHosts ? 'no host was changed' : 'nothing was contacted';
  const title = `${entries.length === 1 ? '1 problem' : `${entries.length} problems`} in the inventory, ${effect}:`;
  const shown = entries.length > maxProblems ? [...entries.slice(0, maxProblems), '  …'] : entries;
  const explanations = notes.length === 0 ? [] : ['Also note:', ...formatProblems(notes, hostCount)];
  return new KonvergeError('BadInput', [title, ...shown, ...explanations].join('\n'), { touched: false });
}

/** Formats problems in file order as `FILE:LINE:COLUMN  path: message` and a fix. One that several hosts share appears once. */
export function formatProblems(problems: readonly LocatedNote[], hostCount: number): readonly string[] {
  return mergeHosts(problems, hostCount).map(({ at, message, fix }) =>
    fix === undefined ? `  ${at}  ${message}` : `  ${at}  ${message}\n      fix: ${fix}`,
  );
}

/** Reports the faults among `notes`, and returns the other notes. */
export function reportFaults(notes: readonly LocatedNote[], hostCount: number): readonly LocatedNote[] {
  for (const [id, group] of groupBy(notes, faultIdOf)) {
    if (id === undefined) continue;
    for (const found of mergeHosts(group, hostCount)) reportFault({ id, ...found });
  }
  return notes.filter((note) => faultIdOf(note) === undefined);
}

const faultIdOf = ({ isFault, faultId }: LocatedNote): string | undefined =>
  isFault === true ? ambiguousVar.faultId : faultId;

function mergeHosts(
  problems: readonly LocatedNote[],
  hostCount: number,
): readonly { readonly at: string; readonly message: string; readonly fix: string | undefined }[] {
  const toKey = ({ origin, path, message, fix }: LocatedNote): string =>
    JSON.stringify([formatOrigin(origin), path, message, fix]);
  const groups = [...groupBy(problems, toKey).values()].toSorted(([a], [b]) => compareOrigins(a, b));
  return groups.map((group) => {
    const [{ origin, path, message, fix }] = group;
    const hosts = [...new Set(group.flatMap(({ host }) => host ?? []))];
    const subject = path.length === 0 ? '' : `${path.join('.')}: `;
    return { at: formatOrigin(origin), message: `${subject}${message}${formatHosts(hosts, hostCount)}`, fix };
  });
}

function compareOrigins({ origin: a }: LocatedNote, { origin: b }: LocatedNote): number {
  if (a.file !== b.file) return a.file < b.file ? -1 : 1;
  return (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0);
}

// A problem that affects every host is about the var, so no hosts are listed.
function formatHosts(hosts: readonly string[], hostCount: number): string {
  return hosts.length === 0 || (hosts.length === hostCount && hostCount > 1) ? '' : ` (${abbreviateNames(hosts)})`;
}

const maxNames = 4;

/** Formats names as `a, b, c, d and 2 more`. */
export function abbreviateNames(names: readonly string[]): string {
  const listed = names.slice(0, maxNames).join(', ');
  return names.length > maxNames ? `${listed} and ${names.length - maxNames} more` : listed;
}

/** The validation precedes the first connection, unless vars have needed facts. Its errors say which. */
export const getValidationState = runState(() => ({ hasContactedHosts: false }));
