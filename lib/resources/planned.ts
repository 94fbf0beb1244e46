import { AsyncLocalStorage } from 'node:async_hooks';
import { refused } from '../core/errors.ts';
import { sh } from '../script/sh.ts';
import type { Change, Resource } from './contract.ts';

/**
 * Creates a `--check` placeholder for a resource whose content only exists in a real run, such as a token or a file
 * from another host. It is reported under the given kind and id, and never applied.
 */
export function planned(kind: string, id: string, changes: readonly Change[]): Resource<undefined> {
  return {
    kind,
    id,
    probe: { script: sh`:`, parse: () => undefined },
    diff: () => changes,
    apply: () => Promise.reject(refused(`${kind} ${id} is a --check placeholder and cannot be applied`)),
  };
}

/** The kind and id of a placeholder that stands for several resources, which a dry run cannot list one by one. */
export type Summary = Pick<Resource<unknown>, 'kind' | 'id'>;

const summaries = new AsyncLocalStorage<readonly Summary[]>();

/** Runs `work`. A plan that lists `summary` for the host allows all changes that `work` makes. */
export const withinSummary = <T>(summary: Summary, work: () => T): T =>
  summaries.run([...currentSummaries(), summary], work);

export const currentSummaries = (): readonly Summary[] => summaries.getStore() ?? [];
