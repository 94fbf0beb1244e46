// What keeps the owner or the group of a path from using it.

import { posix } from 'node:path';
import { fault } from '../../core/faults.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { findingsAfter, withFindings } from '../findings.ts';
import { type Remark, withId } from '../note-ids.ts';
import { defineHasAcl } from './kept-attributes.ts';
import { groupBits, type OwnershipOptions } from './ownership.ts';

export function withAccessNotes<State extends object>(
  probe: Probe<State>,
  path: string,
  { owner = 'root', group = 'root', mode = 0 }: OwnershipOptions,
): Probe<State> {
  const scripts = [
    ...(group === 'root' || (mode & 0o070) === 0 ? [] : [printGroupEntry(path)]),
    ...(owner === 'root' || listParents(path).length < 3 ? [] : [printRootParents(path, owner)]),
  ];
  if (scripts.length === 0) return probe;

  return withFindings(probe, lines(...scripts), (findings, state) => [
    ...describeGroupEntry(
      findings.find((finding) => finding === 'unknown' || finding.startsWith('group::')),
      path,
      group,
      // A mode that is not named may have stayed below the default.
      'mode' in state && typeof state.mode === 'number' ? mode & state.mode : mode,
    ),
    ...withId(
      'home-parent-owned-by-root',
      findingsAfter('parent', findings).map(
        (parent) =>
          `${parent} is in the home of ${owner}, but belongs to root; if ${owner} must write to it, declare it with directory() and that owner`,
      ),
    ),
  ]);
}

const printGroupEntry = (path: string): Script => sh`${defineHasAcl}
if has_acl ${path}; then getfacl -acEp ${path} | grep ^group:: || echo unknown; fi`;

/** Prints root's directories between the owner's home and the path. It starts a process only if one lies in a user's directory. */
const printRootParents = (path: string, owner: string): Script => sh`set --
[ -O / ] && for parent in ${listParents(path)}; do
  if [ -O "$parent" ]; then set -- "$parent" "$@"
  elif [ $# -gt 0 ] && [ "$parent" -ef "$(getent passwd ${owner} | cut -d : -f 6)" ]; then printf 'parent %s\n' "$@"; break
  fi
done`;

function listParents(path: string): readonly string[] {
  const parent = posix.dirname(path);
  return parent === path ? [] : [parent, ...listParents(parent)];
}

/** Says if the ACL of `path` keeps the group that the author named from the access that the mode gives. */
function describeGroupEntry(entry: string | undefined, path: string, group: string, mode: number): readonly Remark[] {
  if (entry === undefined) return [];
  if (entry === 'unknown')
    return withId('acl-unchecked', [
      `${path} may have an ACL that denies the group ${group} access; install acl with pkg() to check that`,
    ]);
  const bits = groupBits(mode);
  const granted = entry.slice('group::'.length);
  if (bits.split('').every((letter) => letter === '-' || granted.includes(letter))) return [];
  return [
    fault('acl-denies-group', {
      message: `the ACL of ${path} gives the group ${group} ${granted}, not ${bits}`,
      fix: `run ${sh`setfacl -m ${`group::${bits}`} ${path}`.text} on the host`,
    }),
  ];
}
