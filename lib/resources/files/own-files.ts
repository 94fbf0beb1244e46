import { refused } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import type { AnyResource } from '../contract.ts';
import { nonEmptyLines } from '../parse.ts';
import { precondition } from '../precondition.ts';
import { withQuery } from '../query.ts';

/** Refuses a file at one of the paths that has none of the lines that mark it as managed. */
export function ownFiles(paths: readonly string[], markers: readonly string[], fix: string): AnyResource {
  const script = sh`for path in ${paths}; do
  if [ -f "$path" ] && [ -s "$path" ] && ! grep -qxF ${markers.flatMap((marker) => ['-e', marker])} "$path"; then echo "$path"; fi
done`;
  const parse = (out: Buffer): readonly string[] => nonEmptyLines(out.toString());
  return precondition('ownFiles', paths.join(' '), {
    probe: withQuery({ kind: 'fixed', output: '' }, { script, parse }),
    refuse: ([path]) =>
      path === undefined ? undefined : refused(`${path} belongs to a package or to another program`, { fix }),
  });
}
