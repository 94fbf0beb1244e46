// `withRollback` appends a marker to its resources. The engine finds their group by that marker: see README.md.

import { badInput } from '../../core/errors.ts';
import { type AnyResource, type Ensurable, effectOf } from '../contract.ts';
import { listResources } from '../ensurable.ts';
import { restorablePaths } from '../handlers/rollback.ts';
import { traitsOf } from '../traits.ts';
import { loginOf } from './login-check.ts';
import { isPendingRollback, type PendingRollback, pendingProbe, stateName } from './pending.ts';
import { ownerKey } from './store.ts';
import { isRestorable, nothingToUndo } from './undo.ts';

/** The number of resources before the marker that belong to it. Test hosts replace each resource with a copy. */
const sizeKey = Symbol('size');

interface Marker extends AnyResource {
  readonly [sizeKey]?: number;
}

/**
 * Keeps the changes of these resources only if all of them succeed, including the waits, which are their checks.
 * Otherwise the host returns to its previous state, and fails. One host tries a change before the others get it.
 * @throws BadInput for a resource that cannot be restored
 * @example
 * ```ts
 * const config = file('/etc/shop.conf', { from: 'shop.conf' });
 * await ensure(
 *   withRollback(config, service('shop', { running: true, restartOn: [config] }), httpCheck('http://localhost:8080/')),
 * );
 * ```
 */
export function withRollback<const Rs extends readonly Ensurable[]>(...items: Rs): readonly [...Rs, AnyResource] {
  const resources = listResources(items);
  resources.forEach(assertRestorable);

  const id = nameGroup(resources);
  const marker: Marker = {
    kind: 'rollback',
    id,
    probe: pendingProbe(listStateNames(id), resources.filter((each) => restorablePaths(each).length > 0).map(ownerKey)),
    diff: () => [],
    apply: () => Promise.resolve(),
    ...nothingToUndo,
    [sizeKey]: resources.length,
  };
  return [...items, marker];
}

function assertRestorable(resource: AnyResource): void {
  if (isRestorable(resource)) return;
  throw badInput(`withRollback cannot restore ${resource.kind} ${resource.id}`, {
    fix: 'ensure it before or after withRollback, which takes files, edits, links, directories, trees, authorized keys, units, services, firewall settings and waits',
  });
}

/** The name finds the copies of an interrupted run, so it depends on as little as possible: the first service. */
function nameGroup(resources: readonly AnyResource[]): string {
  const changing = resources.filter((resource) => effectOf(resource) === 'change');
  return (changing.find((resource) => traitsOf(resource).isHandler) ?? changing[0])?.id ?? '';
}

/** `app` and `app.service` are one unit. The id of a user's unit ends with that user. */
export function listSpellings(id: string): readonly [string, ...string[]] {
  const [, unit, suffix, user = ''] = /^([^/ ]+?)(\.service)?( of \S+)?$/.exec(id) ?? [];
  return unit === undefined ? [id] : [id, `${unit}${suffix === undefined ? '.service' : ''}${user}`];
}

export const listStateNames = (id: string): readonly string[] => listSpellings(id).map(stateName);

export const shortSpelling = (id: string): string => listSpellings(id).reduce((a, b) => (a.length <= b.length ? a : b));

/** Takes the state of a marker. */
export const pendingOf = (state: unknown): PendingRollback | undefined =>
  isPendingRollback(state) ? state : undefined;

export const isRollbackMarker = (resource: Marker): boolean => resource[sizeKey] !== undefined;

/** The indexes of a group's first resource and of its marker. */
export interface GroupRange {
  readonly first: number;
  readonly last: number;
}

/** A group within another one is only a part of that. */
export function findGroups(resources: readonly Marker[]): readonly GroupRange[] {
  const all = resources.flatMap(({ [sizeKey]: size }, last) =>
    size === undefined ? [] : [{ first: Math.max(0, last - size), last }],
  );
  return all.filter((inner) => !all.some(({ first, last }) => first <= inner.first && last > inner.last));
}

/** @throws BadInput for a `loginCheck` that has nothing to restore */
export function assertLoginChecksProtect(resources: readonly AnyResource[]): void {
  const isInGroup = (index: number): boolean =>
    findGroups(resources).some(({ first, last }) => first <= index && index < last);
  if (resources.every((resource, index) => loginOf(resource) === undefined || isInGroup(index))) return;
  throw badInput('loginCheck protects nothing outside withRollback', {
    fix: 'write ensure(withRollback(RESOURCES, loginCheck()))',
  });
}
