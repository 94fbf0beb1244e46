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
