import { existsSync, readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { didYouMean } from '../core/suggest.ts';
import type { LocatedNote } from '../inventory/problems.ts';

/** A word on what lies in `group_vars` or `host_vars` for nobody: a misspelt name there changes nothing, silently. */
export function strayVars(
  folder: string,
  names: readonly string[],
  display: (path: string) => string,
): readonly LocatedNote[] {
  if (!existsSync(folder)) return [];
  const stray = readdirSync(folder)
    .filter((file) => /^[^.][^.]*(?:\.ya?ml|\.json|)$(?<!~)/.test(file) && !names.includes(stem(file)))
    .toSorted();
  const [first] = stray;
  if (first === undefined) return [];
  const kind = basename(folder) === 'host_vars' ? 'host' : 'group';
  const near = stray.length === 1 ? didYouMean(stem(first), names) : undefined;
  const message = `belongs to no ${kind} of this inventory, and is not read: ${stray.join(', ')}`;
  return [{ origin: { file: display(folder) }, path: [], message, ...(near === undefined ? {} : { fix: near }) }];
}

const stem = (file: string): string => file.replace(/\.(?:ya?ml|json)$/, '');
