// Explains a key that the kernel does not have with its declared value.

import { posix } from 'node:path';
import { fault } from '../../core/faults.ts';
import { editDistance } from '../../core/suggest.ts';
import { type Script, sh } from '../../script/sh.ts';
import { findingsAfter } from '../findings.ts';
import { type Remark, withId } from '../note-ids.ts';
import { type SysctlSetting, sameSysctl, sysctlKey } from './sysctl-values.ts';

/** Prints `neighbor PATH` for each key in the directory of a missing one. */
export const printNeighbors = (settings: readonly SysctlSetting[]): Script =>
  sh`for path in ${settings.map(({ path }) => path)}; do
  [ -e "/proc/sys/$path" ] || (cd /proc/sys && printf 'neighbor %s\n' "\${path%/*}"/*)
done`;

/** `rows` has the output of `printNeighbors`. */
export function describeUnset(
  { key, path, value }: SysctlSetting,
  current: string | undefined,
  rows: readonly string[],
): readonly Remark[] {
  if (current === undefined) {
    const missing = `the kernel has no parameter ${key}`;
    const meant = findingsAfter('neighbor', rows).find((other) => isMisspellingOf(path, other));
    return meant === undefined
      ? withId('sysctl-not-set', [`${missing}; correct the name, or load its module`])
      : [fault('sysctl-not-set', { message: missing, fix: `write ${sysctlKey(meant)}` })];
  }
  if (sameSysctl(key, current, value)) return [];

  // Most keys of the network have a separate value in each container.
  const place = key.startsWith('net.') ? "in the container's settings or, if it is global, on its host" : 'on its host';
  return withId('sysctl-not-set', [
    `${key} is ${current} instead of ${value}, and cannot be set here; in a container, set it ${place}`,
  ]);
}

/** Real keys that containers or some kernels lack, and that are one letter away from another key. */
const similarKeys = /\/(?:tcp_mem|udp_mem|tcp_fack|[rw]mem_(?:default|max))$/;

function isMisspellingOf(path: string, other: string): boolean {
  if (posix.dirname(path) !== posix.dirname(other) || similarKeys.test(path)) return false;

  const fold = (text: string): string => posix.basename(text).toLowerCase().replaceAll('-', '_');
  // Keys that differ in a number, such as gc_thresh1 and gc_thresh2, are all real.
  const isNumbered = path.replaceAll(/\d/g, '') === other.replaceAll(/\d/g, '');
  return !isNumbered && fold(path).length > 3 && editDistance(fold(path), fold(other)) <= 1;
}
