// Recognizes the changes that return a host to the state in which the run found it. A plan cannot list them.

import { posix } from 'node:path';
import type { ChangeHistory, PendingApply } from '../engine/ensure-steps/call.ts';
import { resourceTitle } from '../engine/results.ts';
import { isSameSubject, listWatched } from '../engine/watches.ts';
import type { AnyResource, Change, PriorChanges } from '../resources/contract.ts';
import { pathScript } from '../resources/files/path-script.ts';
import { traitsOf } from '../resources/traits.ts';

/** A resource before the run first changed it. */
interface Found {
  readonly state: unknown;
  readonly changes: readonly Change[];
}

export function createChangeHistory(): ChangeHistory {
  const foundResources = new Map<string, Found>();
  /** The output of each path's probe, or undefined if that failed. */
  const foundPaths = new Map<string, Buffer | undefined>();
  const applied = new Set<AnyResource>();
  const rolledBack: AnyResource[] = [];
  return {
    isRollback(pending) {
      const { resource } = pending;
      const found = foundResources.get(resourceTitle(resource));
      // A handler had nothing to do before the run either, which does not make its action a rollback.
      if (found !== undefined && !reactsTo(pending, [...applied]) && restoresResource(pending, found)) return true;
      if (restoresPath(pending, foundPaths)) return true;
      if (rolledBack.length === 0) return false;
      // The very resource that the plan has allowed, such as a command that restarts the application.
      if (applied.has(resource)) return true;
      return reactsTo(pending, rolledBack) && onlyReacts(pending, applied);
    },
    async record({ resource, state, prior, session }, isRollback) {
      applied.add(resource);
      if (isRollback) rolledBack.push(resource);
      foundResources.getOrInsertComputed(resourceTitle(resource), () => ({
        state,
        changes: resource.diff(state, prior),
      }));
      const paths = listPaths(resource).filter((path) => !foundPaths.has(path));
      const scripts = paths.map((path) => pathScript({ path, checksum: true }));
      const results = paths.length === 0 ? [] : await session.run(scripts, { repeatable: true });
      paths.forEach((path, i) => foundPaths.set(path, results[i]?.code === 0 ? results[i].stdout : undefined));
    },
  };
}

const reactsTo = ({ resource, state }: PendingApply, changed: readonly AnyResource[]): boolean =>
  listWatched(resource, state).some((watched) => changed.some((other) => isSameSubject(other, watched)));

/** A probe may depend on the desired state, and so hide the old one from `diff`. The old values then still show it. */
function restoresResource({ resource, state, prior }: PendingApply, found: Found): boolean {
  const isUndone = ({ path, to }: Change): boolean =>
    to !== undefined && found.changes.some((change) => change.path === path && change.from === to);
  return wasUpToDate(resource, () => found.state, prior) || resource.diff(state, prior).every(isUndone);
}

function restoresPath({ resource, prior }: PendingApply, foundPaths: ReadonlyMap<string, Buffer | undefined>): boolean {
  const output = traitsOf(resource).probesPath ? foundPaths.get(posix.resolve('/', resource.id)) : undefined;
  return output !== undefined && wasUpToDate(resource, () => resource.probe.parse(output), prior);
}

/** The state comes from the probe of another resource, so this one may be unable to read it. */
function wasUpToDate(resource: AnyResource, getState: () => unknown, prior: PriorChanges): boolean {
  try {
    return resource.diff(getState(), { ...prior, changed: () => false }).length === 0;
  } catch {
    return false;
  }
}

/** A handler such as `service` also has settings of its own. It may only bring back those that the plan has allowed. */
function onlyReacts({ resource, state, prior }: PendingApply, applied: ReadonlySet<AnyResource>): boolean {
  const isAllowed = ([key, value]: readonly [string, string]): boolean =>
    [...applied].some(({ manages }) => manages?.[key] === value);
  if (Object.entries(resource.manages ?? {}).every(isAllowed)) return true;
  return resource.diff(state, prior).every(({ path }) => /^(?:restart|reload|validate) /.test(path));
}

/** Lists the paths of a resource with their parents, which it may create. */
function listPaths(resource: AnyResource): readonly string[] {
  const { id, evidence } = resource;
  const hasPathAsId = id.startsWith('/') && (traitsOf(resource).probesPath || evidence !== undefined);
  const own = [...(hasPathAsId ? [id] : []), ...(evidence?.paths ?? [])];
  return [...new Set(own.flatMap((path) => withParents(posix.resolve('/', path))))];
}

const withParents = (path: string): readonly string[] =>
  path === '/' ? [] : [path, ...withParents(posix.dirname(path))];
