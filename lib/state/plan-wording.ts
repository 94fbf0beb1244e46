import { redact } from '../core/secret.ts';
import { withFormerValues } from '../migrations/former-values.ts';
import { isPackageMark } from '../report/drift.ts';
import { expiryPath } from '../resources/accounts/user-absent.ts';
import type { Change } from '../resources/contract.ts';

interface ResourceChanges {
  readonly kind: string;
  readonly id: string;
  readonly changes: readonly Change[];
}

/**
 * Whether a change in a plan of an early release is the same as `current`, which may be worded differently. The values
 * must be equal. An action, which now has none, must have had the planned `to`.
 */
function isSameChange(resource: ResourceChanges, planned: Change, current: Change): boolean {
  if (planned.from === current.from && planned.to === current.to) return true;
  if (current.from !== undefined || current.to !== undefined || planned.to === undefined) return false;
  // The built-in roles have reworded their commands.
  if (planned.to === 'as wished' || planned.path === 'command') return true;
  return planned.to === withFormerValues(resource, current).to;
}

/** Compares the changes of one resource for a plan that records no konverge version. */
export const matchesLegacyChanges = ({ changes: planned }: ResourceChanges, current: ResourceChanges): boolean =>
  planned.length === current.changes.length &&
  planned.every((change, i) => current.changes[i] !== undefined && isSameChange(current, change, current.changes[i]));

/** Before 0.16, the change of an `ansibleTask` did not list the module's arguments. */
export const matchesPlainTask = ({ changes: planned }: ResourceChanges, current: ResourceChanges): boolean =>
  planned.length === current.changes.length &&
  planned.every(({ path }, i) => path === 'run task' && current.changes[i]?.path.startsWith(path) === true);

/** For a user with processes, 0.16 planned only the removal, and 0.17 and 0.18 only the expiry. */
export function matchesOneOutcome({ changes: planned }: ResourceChanges, current: ResourceChanges): boolean {
  const [first, ...removal] = current.changes.map(({ path }) => redact(path));
  const text = planned.map(({ path }) => path).join('\n');
  return first === expiryPath && (text === first || text === removal.join('\n'));
}

/** Leaves out the details that a plan does not list, because the release that wrote it may not have had them. */
export const withoutNewDetails = (planned: readonly Change[], current: readonly Change[]): readonly Change[] =>
  current.filter(({ isDetail, path }) => isDetail !== true || planned.some((change) => change.path === redact(path)));

/** Leaves out the marks of packages. From 0.19.0 to 0.20.1, `renew` planned one that it no longer sets. */
export function withoutPackageMarks<Planned extends ResourceChanges>(planned: readonly Planned[]): Planned[] {
  return planned.flatMap((resource) => {
    if (resource.kind !== 'pkg') return [resource];
    const changes = resource.changes.filter((change) => !isPackageMark(change));
    return changes.length === 0 ? [] : [{ ...resource, changes }];
  });
}
