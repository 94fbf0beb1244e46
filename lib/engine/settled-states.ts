// What the up-to-date resources of earlier roles declare. Keeping the resources themselves would take too much memory.

import type { AnyResource } from '../resources/contract.ts';
import type { Claims, PathClaim } from '../resources/files/claims.ts';
import { areDifferentValues, compareClaims } from '../resources/files/contradictions.ts';
import { resourceTitle } from './results.ts';

export interface Declarer {
  readonly title: string;
  readonly role: string;
  readonly isBuiltIn: boolean;
}

/** The files of a large `tree` are left out. */
const maxClaims = 100;

/** Holds the last declaration of each path and setting on one host. */
export class SettledStates {
  readonly #paths = new Map<string, { readonly by: Declarer; readonly claim: PathClaim }>();
  readonly #settings = new Map<string, { readonly by: Declarer; readonly value: string }>();

  add(resource: AnyResource, claims: Claims, origin: Omit<Declarer, 'title'>): void {
    const by = { ...origin, title: resourceTitle(resource) };
    for (const [setting, value] of Object.entries(resource.manages ?? {})) this.#settings.set(setting, { by, value });

    if (claims.size > maxClaims) return;
    // An edit is a function, which would keep its resource, and a file may have any number of them.
    for (const { path, type, acceptsSymlink = false, mode, owner, group, content, edit } of claims.values()) {
      if (edit !== undefined || (content ?? mode ?? owner ?? group) === undefined) continue;
      this.#paths.set(path, { by, claim: { path, type, acceptsSymlink, mode, owner, group, content } });
    }
  }

  /** Forgets what a resource has changed. */
  remove(resource: AnyResource, claims: Claims): void {
    for (const setting of Object.keys(resource.manages ?? {})) this.#settings.delete(setting);
    for (const path of claims.keys()) this.#paths.delete(path);
  }

  removeRole(role: string): void {
    for (const states of [this.#paths, this.#settings]) {
      for (const [key, { by }] of states) if (by.role === role) states.delete(key);
    }
  }

  listContradicted(resource: AnyResource, claims: Claims): readonly Declarer[] {
    const bySetting = Object.entries(resource.manages ?? {}).flatMap(([setting, value]) => {
      const settled = this.#settings.get(setting);
      return settled !== undefined && areDifferentValues(settled.value, value) ? settled.by : [];
    });
    const byPath = [...claims.keys()].flatMap((path) => {
      const settled = this.#paths.get(path);
      if (settled === undefined) return [];
      return compareClaims(new Map([[path, settled.claim]]), claims) === 'contradictory' ? settled.by : [];
    });
    return [...bySetting, ...byPath];
  }
}
