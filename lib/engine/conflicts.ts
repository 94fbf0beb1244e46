// Finds resources that undo each other, and would therefore report a change in every run.

import { didNotConverge } from '../core/errors.ts';
import type { AnyResource, Change } from '../resources/contract.ts';
import { editKinds, fileKinds } from '../resources/file-kinds.ts';
import type { FailureLog } from './failures.ts';
import { resourceTitle } from './results.ts';

export interface EnsuredResource {
  readonly resource: AnyResource;
  readonly role: string;
  /** Set once a later call of the role has failed. Undoing the resource is then a rollback, not a conflict. */
  isRevocable?: boolean;
}

/** Returns those of the resources that differ from their desired state now. */
type FindDiffering = (resources: readonly AnyResource[]) => Promise<readonly AnyResource[]>;

/** Follows the resources of one execution of a role on one host. */
export interface ConflictTracker {
  /** For `--check`: returns the change that an up-to-date resource may need once the predicted ones are made. */
  predict(resource: AnyResource): readonly Change[];
  record(resource: AnyResource, isChanged: boolean): void;
  /**
   * Notes the earlier resources that the changes of an `ensure` call have undone.
   * @throws DidNotConverge if the call itself has two versions of a file, which cannot be intended
   */
  verify(call: readonly AnyResource[], findDiffering: FindDiffering): Promise<void>;
}

interface Suspect {
  readonly earlier: EnsuredResource;
  readonly later: AnyResource;
}

/**
 * @param changes - the run's changes on the host. Up-to-date resources of other roles are not kept, to save memory; if
 *   one is undone, it changes in the next run, which then finds the conflict.
 */
export function createConflictTracker(
  changes: EnsuredResource[],
  role: string,
  note: (text: string) => void,
  failures: Pick<FailureLog, 'subscribe'>,
): ConflictTracker {
  const unchanged: { readonly entry: EnsuredResource; readonly position: number }[] = [];
  const suspects: Suspect[] = [];
  const recorded: EnsuredResource[] = [];
  failures.subscribe(() => {
    suspects.length = 0;
    for (const entry of recorded.splice(0)) entry.isRevocable = true;
  });
  return {
    predict(resource) {
      const cause = changes.findLast((earlier) => mayUndo(earlier, resource, role));
      if (cause === undefined) return [];
      return [
        { path: resource.kind === 'absent' ? 'remove' : 'apply again', dependsOn: resourceTitle(cause.resource) },
      ];
    },
    record(resource, isChanged) {
      const current = { resource, role };
      recorded.push(current);
      if (!isChanged) {
        unchanged.push({ entry: current, position: changes.length });
        return;
      }
      const candidates = [...changes.map((entry, i) => ({ entry, position: i + 1 })), ...unchanged];
      for (const { entry, position } of candidates) {
        if (entry.isRevocable === true) continue;
        if (overlaps(entry.resource, resource) && !isSequence(entry.resource, changes.slice(position), resource))
          suspects.push({ earlier: entry, later: resource });
      }
      changes.push(current);
    },
    async verify(call, findDiffering) {
      const pairs = suspects.splice(0);
      const undone =
        pairs.length === 0 ? [] : await findDiffering([...new Set(pairs.map(({ earlier }) => earlier.resource))]);
      for (const resource of undone) {
        const suspect = pairs.findLast(({ earlier }) => earlier.resource === resource);
        if (suspect !== undefined) report(suspect, call.includes(resource), role, note);
      }
    },
  };
}

function report({ earlier, later }: Suspect, isSameCall: boolean, role: string, note: (text: string) => void): void {
  const origin = earlier.role === role ? '' : ` of role ${earlier.role}`;
  const message = `${resourceTitle(later)} undoes ${resourceTitle(earlier.resource)}${origin}, so both will change in every run`;
  const fix = 'remove one of them, or make them agree';
  const isFileConflict = fileKinds.has(later.kind) && ![later.kind, earlier.resource.kind].includes('absent');
  if (isSameCall && isFileConflict) throw didNotConverge(message, { fix, place: { resource: resourceTitle(later) } });
  note(`${message}; ${fix}`);
}

/** Whether a predicted change may take the resource out of its desired state. */
function mayUndo({ resource: earlier, role }: EnsuredResource, resource: AnyResource, currentRole: string): boolean {
  // Roles remove the default configuration that a package has just installed.
  const isInstalled = earlier.kind.startsWith('pkg') && earlier.kind !== 'pkgAbsent' && role === currentRole;
  if (isInstalled && resource.kind === 'absent') return resource.id.startsWith('/etc/');
  return !editKinds.has(earlier.kind) && earlier.kind !== 'tree' && overlaps(earlier, resource);
}

function overlaps(a: AnyResource, b: AnyResource): boolean {
  if (Object.entries(a.manages ?? {}).some(([setting, value]) => (b.manages?.[setting] ?? value) !== value))
    return true;
  if (!fileKinds.has(a.kind) || !fileKinds.has(b.kind)) return false;
  if (a.kind === b.kind && (a.kind === 'absent' || (a.id === b.id && a.evidence?.digest === b.evidence?.digest)))
    return false;
  return covers(a, b) || covers(b, a);
}

const recursiveKinds: ReadonlySet<string> = new Set(['absent', 'tree']);

const covers = (outer: AnyResource, inner: AnyResource): boolean =>
  (outer.evidence?.paths ?? []).some((path) =>
    inner.evidence?.paths.some(
      (other) => other === path || (recursiveKinds.has(outer.kind) && other.startsWith(`${path}/`)),
    ),
  );

/** A file or service is often needed, or must be out of the way, only while other changes are made. */
function isSequence(earlier: AnyResource, between: readonly EnsuredResource[], later: AnyResource): boolean {
  const isTemporary = [earlier, later].some(({ kind }) => kind === 'absent' || kind === 'service');
  return isTemporary && between.some(({ resource }) => resource.kind !== 'service' && resource.kind !== 'onChange');
}
