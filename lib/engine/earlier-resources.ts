// Selects the earlier resources that conflicts.ts must compare with a new one.

import { posix } from 'node:path';
import { memoizeWeakly } from '../core/memoize.ts';
import type { AnyResource } from '../resources/contract.ts';
import { type Claims, claimsOf, inputsOf, withoutRootAsOwner } from '../resources/files/claims.ts';
import { followLinks } from '../resources/files/contradictions.ts';
import { traitsOf } from '../resources/traits.ts';
import { resourceTitle } from './results.ts';
import { type Scope, ScopeIndex } from './scope-index.ts';

export interface EnsuredResource {
  readonly resource: AnyResource;
  readonly role: string;
  readonly isBuiltIn?: boolean;
  /** Set once a later call of the role has failed. Undoing the resource is then a rollback, not a conflict. */
  isRevocable?: boolean;
}

/** Returns the claims of a resource as they apply on the host. */
export type ResolveClaims = (resource: AnyResource) => Claims;

interface Earlier {
  readonly entry: EnsuredResource;
  /** The position of the first change after it. */
  readonly position: number;
}

interface EarlierResources {
  readonly resolve: ResolveClaims;
  readonly recordLinks: (resource: AnyResource) => void;
  addUnchanged(entry: EnsuredResource): void;
  /** Lists the changed and then the unchanged resources that may manage the same thing as this one. */
  findRelated(resource: AnyResource): readonly Earlier[];
  /** Lists the changes that may take the resource out of its desired state. */
  findPossibleCauses(resource: AnyResource): readonly EnsuredResource[];
}

/** @param changes - the run's changes on the host, to which the caller adds */
export function trackEarlierResources(changes: readonly EnsuredResource[], isWithoutRoot: boolean): EarlierResources {
  const unchanged: Earlier[] = [];
  const unchangedIndex = new ScopeIndex(unchanged, ({ entry }) => scopeOf(entry.resource));
  const { resolve, resolveScope, recordLinks } = createClaimResolver(isWithoutRoot);

  return {
    resolve,
    recordLinks,
    addUnchanged: (entry) => void unchanged.push({ entry, position: changes.length }),
    findRelated(resource) {
      const scope = resolveScope(resource);
      const changed = indexChanges(changes).find(scope);
      return [
        ...changed.map(({ entry, position }) => ({ entry, position: position + 1 })),
        ...unchangedIndex.find(scope).map(({ entry }) => entry),
      ];
    },
    findPossibleCauses(resource) {
      if (changes.length === 0) return [];
      const { names, paths } = resolveScope(resource);
      const isRemoval = traitsOf(resource).paths === 'remove';
      const scope = {
        names: isRemoval ? [...names, installsPackagesName] : names,
        paths: [...paths, ...inputsOf(resource)],
      };
      return indexChanges(changes)
        .find(scope)
        .map(({ entry }) => entry);
    },
  };
}

/** Removes one of the run's changes on a host. */
export function removeChange(changes: EnsuredResource[], entry: EnsuredResource): void {
  changes.splice(changes.indexOf(entry), 1);
  indexChanges(changes).reset();
}

/** Two resources are unrelated unless their scopes meet. */
function scopeOf(resource: AnyResource): Scope {
  const { manages = {}, evidence } = resource;
  return {
    names: [resourceTitle(resource), ...Object.keys(manages)],
    paths: [...claimsOf(resource).keys(), ...(evidence?.paths ?? [])],
  };
}

const installsPackagesName = 'installs packages';

/** The roles of a host share the list of its changes, and therefore this index. */
const indexChanges = memoizeWeakly(
  (changes: readonly EnsuredResource[]) =>
    new ScopeIndex(changes, ({ resource }) => {
      const { names, paths } = scopeOf(resource);
      const { installsPackages, rewrites = [] } = traitsOf(resource);
      return { names: installsPackages ? [...names, installsPackagesName] : names, paths: [...paths, ...rewrites] };
    }),
);

/** `resolve` and `resolveScope` follow the symlinks that the resources passed to `recordLinks` declare. */
function createClaimResolver(isWithoutRoot: boolean): {
  readonly resolve: ResolveClaims;
  readonly resolveScope: (resource: AnyResource) => Scope;
  readonly recordLinks: (resource: AnyResource) => void;
} {
  const links = new Map<string, string>();
  const declared: { readonly path: string; readonly target: string }[] = [];
  const byTarget = new ScopeIndex(declared, ({ path, target }) => ({
    names: [],
    paths: [posix.resolve(posix.dirname(path), target)],
  }));
  const resolve: ResolveClaims = (resource) =>
    followLinks(isWithoutRoot ? withoutRootAsOwner(claimsOf(resource)) : claimsOf(resource), links);

  return {
    resolve,
    resolveScope(resource) {
      const { names, paths: own } = scopeOf(resource);
      const paths = [...own, ...resolve(resource).keys()];
      // An earlier resource may have reached one of these paths through a link.
      const linkPaths = byTarget.find({ names: [], paths }).map(({ entry }) => entry.path);
      return { names, paths: [...paths, ...linkPaths] };
    },
    recordLinks(resource) {
      for (const { path, type, content } of claimsOf(resource).values()) {
        if (type !== 'symlink' || content === undefined) continue;
        links.set(path, content);
        declared.push({ path, target: content });
      }
    },
  };
}
