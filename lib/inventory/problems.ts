import { type Diagnostic, KonvergeError } from '../core/errors.ts';
import { formatOrigin, type Origin, type VarPath } from './tree.ts';

/** A warning about a location in the inventory. */
export interface LocatedNote {
  readonly origin: Origin;
  readonly path: VarPath;
  readonly message: string;
  readonly fix?: string;
  readonly host?: string;
}

/** An error at a location in the inventory. It always has a fix. */
export type LocatedProblem = LocatedNote & Diagnostic;

interface MergedNote extends LocatedNote {
  readonly hosts: readonly string[];
}

/** Creates one error that lists all problems, each with its own fix. */
export function inventoryError(problems: readonly LocatedProblem[], hostCount: number): KonvergeError {
  const entries = formatProblems(problems, hostCount);
  const title = `${entries.length === 1 ? '1 problem' : `${entries.length} problems`} in the inventory, nothing was contacted:`;
  return new KonvergeError('BadInput', [title, ...entries].join('\n'), { touched: false });
}

/** Formats problems in file order as `FILE:LINE:COLUMN  path: message` and a fix. One that several hosts share appears once. */
export function formatProblems(problems: readonly LocatedNote[], hostCount: number): readonly string[] {
  return mergeDuplicates(problems).map(({ origin, path, message, fix, hosts }) => {
    const subject = path.length === 0 ? '' : `${path.join('.')}: `;
    const line = `  ${formatOrigin(origin)}  ${subject}${message}${formatHosts(hosts, hostCount)}`;
    return fix === undefined ? line : `${line}\n      fix: ${fix}`;
  });
}

function mergeDuplicates(problems: readonly LocatedNote[]): readonly MergedNote[] {
  const merged = new Map<string, MergedNote>();
  for (const problem of problems) {
    const key = JSON.stringify([formatOrigin(problem.origin), problem.path, problem.message, problem.fix]);
    const hosts = new Set(merged.get(key)?.hosts);
    if (problem.host !== undefined) hosts.add(problem.host);
    merged.set(key, { ...problem, hosts: [...hosts] });
  }
  return [...merged.values()].toSorted(compareOrigins);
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
