import { sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { withFindings } from '../findings.ts';
import { withId } from '../note-ids.ts';
import { groupBits } from './ownership.ts';

/** Adds a note if the ACL of `path` keeps the group that the author named from the access that the mode gives. */
export function withGroupEntryNote<State extends object>(
  probe: Probe<State>,
  path: string,
  { group, mode = 0 }: { readonly group?: string | undefined; readonly mode?: number | undefined },
): Probe<State> {
  if (group === undefined || group === 'root' || (mode & 0o070) === 0) return probe;
  const bits = groupBits(mode);
  const script = sh`case $(ls -ldL ${path}) in ??????????+*) getfacl -acEp ${path} | grep ^group:: || echo unknown ;; esac`;
  return withFindings(probe, script, ([entry]) => {
    if (entry === undefined) return [];
    if (entry === 'unknown')
      return withId('acl-unchecked', [
        `${path} has an ACL, which may deny the group ${group} access; install acl with pkg() to check that`,
      ]);
    const granted = entry.slice('group::'.length);
    if (bits.split('').every((letter) => letter === '-' || granted.includes(letter))) return [];
    return withId('acl-denies-group', [
      `the ACL of ${path} gives the group ${group} ${granted}, not ${bits}; run setfacl -m group::${bits} on it`,
    ]);
  });
}
