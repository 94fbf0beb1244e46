// Finds declared states that do not hold: those of resources that undo each other, and files that their reader ignores.

import { asKonvergeError, didNotConverge, type KonvergeError } from '../core/errors.ts';
import type { AnyResource, Change } from '../resources/contract.ts';
import { claimsOf, writesInputOf } from '../resources/files/claims.ts';
import { areDifferentValues, compareClaims, type Relation } from '../resources/files/contradictions.ts';
import { refuseFirst } from '../resources/files/ignored-attributes.ts';
import { describeIgnoredFiles } from '../resources/files/ignored-files.ts';
import { traitsOf } from '../resources/traits.ts';
import { type Conflict, ConflictJudge, conflictFix, everyRun } from './conflict-judge.ts';
import { type EnsuredResource, type ResolveClaims, trackEarlierResources } from './earlier-resources.ts';
import type { FailureLog } from './failures.ts';
import { forResource } from './fault-scope.ts';
import { resourceTitle } from './results.ts';

export type { EnsuredResource };

/** Returns those of the resources that differ from their desired state now. */
type FindDiffering = (resources: readonly AnyResource[]) => Promise<readonly AnyResource[]>;

/** Follows the resources of one execution of a role on one host. */
export interface ConflictTracker {
  /** For `--check`: returns the change that an up-to-date resource may need once the predicted ones are made. */
  predict(resource: AnyResource): readonly Change[];
  /** Lists the resources of all roles that have changed the host, or would have. */
  listChanged(): readonly AnyResource[];
  /** Returns an error if the resource has a file that its reader ignores. */
  refuse(resource: AnyResource): KonvergeError | undefined;
  /** Returns an error if a change of the resource, a member of `call`, would undo an earlier resource. */
  refuseChange(resource: AnyResource, call: () => readonly AnyResource[]): KonvergeError | undefined;
  /** Notes the files that their reader ignores and, for a change, the earlier resources that it contradicts. */
  record(resource: AnyResource, isChanged: boolean): void;
  /**
   * Finds the earlier resources that the changes of an `ensure` call have undone, and notes those that may be intended.
   * @throws Refused for any other; DidNotConverge if the call itself has two versions of a file
   */
  verify(call: readonly AnyResource[], findDiffering: FindDiffering): Promise<void>;
}

interface TrackerOptions {
  /** The OS family, since Debian's cron and RHEL's skip different files. */
  readonly family?: string | undefined;
  readonly isWithoutRoot?: boolean;
  /** Set for a built-in role. */
  readonly isBuiltIn?: boolean;
}

interface Suspect extends Conflict {
  /** Set if their declarations contradict each other. */
  readonly isContradictory: boolean;
}

/**
 * A contradiction in the declarations is found before the change, also with `--check`. If two resources only manage
 * the same thing, the earlier one is probed again after the later one has changed.
 * @param changes - the run's changes on the host
 */
export function createConflictTracker(
  changes: EnsuredResource[],
  role: string,
  note: (text: string, id: string) => void,
  failures: Pick<FailureLog, 'subscribe'>,
  { family, isWithoutRoot = false, isBuiltIn = false }: TrackerOptions = {},
): ConflictTracker {
  const index = trackEarlierResources(changes, isWithoutRoot);
  const { resolve } = index;
  const suspects: Suspect[] = [];
  const recorded: EnsuredResource[] = [];
  const noteIgnoredFiles = createIgnoredFileNotes(note, family);
  const noted = new WeakSet<AnyResource>();
  const judge = new ConflictJudge({ role, isBuiltIn }, changes, resolve, note);

  failures.subscribe(() => {
    judge.recordFailure();
    suspects.length = 0;
    for (const entry of recorded.splice(0)) entry.isRevocable = true;
  });

  const findSuspects = (later: AnyResource): readonly Suspect[] =>
    index.findRelated(later).flatMap(({ entry, position }) => {
      const relation = entry.isRevocable === true ? 'unrelated' : compare(entry.resource, later, resolve);
      if (relation === 'unrelated' || isSequence(entry.resource, changes.slice(position), later)) return [];
      return [{ earlier: entry, later, isContradictory: relation === 'contradictory' }];
    });

  return {
    refuse: (resource) => refuseIgnoredFiles(resource, family),
    refuseChange: (resource, call) =>
      findSuspects(resource)
        .map((suspect) => (suspect.isContradictory ? judge.refuse(suspect, call()) : undefined))
        .find((refusal) => refusal !== undefined) ?? judge.refuseForOtherRoles(resource),
    predict(resource) {
      const cause = index.findPossibleCauses(resource).findLast((each) => mayUndo(each, resource, role, resolve));
      const path = removes(resource) ? 'remove' : 'apply again';
      return cause === undefined ? [] : [{ path, dependsOn: resourceTitle(cause.resource) }];
    },
    listChanged: () => changes.map(({ resource }) => resource),
    record(resource, isChanged) {
      noteIgnoredFiles(resource);
      index.recordLinks(resource);
      judge.record(resource, isChanged);
      const current = { resource, role, isBuiltIn };
      recorded.push(current);

      if (!isChanged) {
        index.addUnchanged(current);
        return;
      }

      for (const suspect of findSuspects(resource)) {
        if (suspect.isContradictory) {
          judge.note(suspect);
          noted.add(suspect.earlier.resource);
        }
        if (!suspect.isContradictory || isFileConflict(suspect)) suspects.push(suspect);
      }

      changes.push(current);
    },
    verify: (call, findDiffering) => verify(suspects.splice(0), { call, findDiffering, judge, noted }),
  };
}

interface Verification {
  readonly call: readonly AnyResource[];
  readonly findDiffering: FindDiffering;
  readonly judge: ConflictJudge;
  /** The earlier resources whose conflict has been noted. */
  readonly noted: WeakSet<AnyResource>;
}

async function verify(pairs: readonly Suspect[], { call, findDiffering, judge, noted }: Verification): Promise<void> {
  for (const resource of await findUndone(pairs, findDiffering)) {
    const own = pairs.filter(({ earlier }) => earlier.resource === resource);
    if (call.includes(resource)) throwIfFileConflict(own, judge);
    const last = own.at(-1);
    if (last === undefined || noted.has(resource)) continue;

    const result = overlaps(resource, last.later) ? everyRun : 'the next run will change that again';
    const refusal = judge.refuse(last, call, result);
    if (refusal !== undefined) throw refusal.with({ touched: true }).at({ resource: resourceTitle(last.later) });
    judge.note(last, result);
  }
}

function throwIfFileConflict(suspects: readonly Suspect[], judge: ConflictJudge): void {
  const last = suspects.findLast(({ earlier, later }) => overlaps(earlier.resource, later));
  if (last === undefined || !isFileConflict(last)) return;
  throw didNotConverge(judge.describe(last), { fix: conflictFix, place: { resource: resourceTitle(last.later) } });
}

function refuseIgnoredFiles(resource: AnyResource, family: string | undefined): KonvergeError | undefined {
  const remarks = describeIgnoredFiles(claimsOf(resource), family);
  return remarks.length === 0 ? undefined : forResource(resource, () => refuseFirst(remarks));
}

/** Returns a function that notes the ignored files of a resource, each once. */
function createIgnoredFileNotes(
  note: (text: string, id: string) => void,
  family?: string,
): (resource: AnyResource) => void {
  const noted = new Set<string>();
  return (resource) => {
    for (const { text } of describeIgnoredFiles(claimsOf(resource), family).filter((remark) => 'text' in remark)) {
      if (!noted.has(text) && !resource.acceptedNotes?.includes('ignored-file')) note(text, 'ignored-file');
      noted.add(text);
    }
  };
}

/** A probe that no longer works is left to the next run, so that looking for a conflict fails no host. */
async function findUndone(pairs: readonly Suspect[], findDiffering: FindDiffering): Promise<readonly AnyResource[]> {
  const resources = [...new Set(pairs.map(({ earlier }) => earlier.resource))];
  if (resources.length === 0) return [];
  try {
    return await findDiffering(resources);
  } catch (error) {
    if (!['ProbeFailed', 'Refused'].includes(asKonvergeError(error).code)) throw error;
    if (resources.length === 1) return [];
    const undone: AnyResource[] = [];
    for (const resource of resources)
      undone.push(
        ...(await findUndone(
          pairs.filter(({ earlier }) => earlier.resource === resource),
          findDiffering,
        )),
      );
    return undone;
  }
}

/** Whether the two give a file different contents. */
const isFileConflict = ({ earlier: { resource }, later }: Suspect): boolean =>
  managesPaths(later) && ![later, resource].some(removes) && overlaps(resource, later);

/** Compares what two resources declare about settings and paths. */
function compare(a: AnyResource, b: AnyResource, resolve: ResolveClaims): Relation {
  const settings = Object.entries(a.manages ?? {}).filter(([name]) => b.manages?.[name] !== undefined);
  if (settings.some(([name, value]) => areDifferentValues(value, b.manages?.[name]))) return 'contradictory';
  const paths = compareClaims(resolve(a), resolve(b));
  if (paths !== 'unrelated') return paths;
  // `manages` does not cover every option, such as the version of a package or the groups of a user.
  const hasSameSubject = settings.length > 0 || (a.manages !== undefined && resourceTitle(a) === resourceTitle(b));
  return (hasSameSubject && a.evidence?.digest !== b.evidence?.digest) || overlaps(a, b) ? 'shared' : 'unrelated';
}

/** Whether a predicted change may take the resource out of its desired state. */
function mayUndo(
  { resource: earlier, role }: EnsuredResource,
  resource: AnyResource,
  currentRole: string,
  resolve: ResolveClaims,
): boolean {
  if (writesInputOf(earlier, resource)) return true;
  // Roles remove the default configuration that a package has just installed.
  const { installsPackages, paths } = traitsOf(earlier);
  if (installsPackages && role === currentRole && removes(resource)) return resource.id.startsWith('/etc/');
  if (paths !== 'edit' && paths !== 'sync' && overlaps(earlier, resource)) return true;
  return compare(earlier, resource, resolve) === 'contradictory';
}

/** Whether two resources give a setting different values, or both write the content of a path. */
function overlaps(a: AnyResource, b: AnyResource): boolean {
  if (Object.entries(a.manages ?? {}).some(([setting, value]) => (b.manages?.[setting] ?? value) !== value))
    return true;
  if (!managesPaths(a) || !managesPaths(b) || (removes(a) && removes(b))) return false;
  if (a.kind === b.kind && a.id === b.id && a.evidence?.digest === b.evidence?.digest) return false;
  return covers(a, b) || covers(b, a);
}

const managesPaths = (resource: AnyResource): boolean => traitsOf(resource).paths !== undefined;
const removes = (resource: AnyResource): boolean => traitsOf(resource).paths === 'remove';
const isRecursive = (resource: AnyResource): boolean => removes(resource) || traitsOf(resource).paths === 'sync';

const covers = (outer: AnyResource, inner: AnyResource): boolean =>
  (outer.evidence?.paths ?? []).some((path) =>
    inner.evidence?.paths.some((other) => other === path || (isRecursive(outer) && other.startsWith(`${path}/`))),
  );

/** A file or service is often needed, or must be out of the way, only while other changes are made. */
function isSequence(earlier: AnyResource, between: readonly EnsuredResource[], later: AnyResource): boolean {
  const isTemporary = [earlier, later].some((resource) => traitsOf(resource).alternates);
  return isTemporary && between.some(({ resource }) => !traitsOf(resource).isHandler);
}
