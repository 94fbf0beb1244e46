// Finds the sysctl.d(5) files that set a key again at boot, after konverge's file.

import { type Script, sh } from '../../script/sh.ts';
import { type SysctlValues, sameSysctl, sysctlKey } from './sysctl-values.ts';

export interface FileSetting {
  readonly file: string;
  readonly key: string;
  readonly value: string;
}

/** A file in an earlier directory masks files of the same name in later ones. */
const folders = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'] as const;

/** Prints `FILE:` for each file, and `FILE:LINE` for its lines. */
export const printSysctlFiles: Script = sh`set --
for folder in ${folders}; do
  for file in "$folder"/sysctl.d/*.conf; do
    if [ -e "$file" ]; then echo "$file:"; set -- "$@" "$file"; fi
  done
done
grep -s '' /dev/null "$@"
exit 0`;

/** Returns the settings that are applied after the file `name`, in that order. `rows` is the output of `printSysctlFiles`. */
export function findLaterSettings(rows: readonly string[], name: string): readonly FileSetting[] {
  const files = [...new Set(rows.map((row) => row.slice(0, row.indexOf(':'))))];
  const unmasked = files.filter((file) => files.find((other) => baseName(other) === baseName(file)) === file);
  return rows
    .flatMap(parseSetting)
    .filter(({ file }) => baseName(file) > name && unmasked.includes(file))
    .toSorted((a, b) => Number(baseName(a.file) > baseName(b.file)) - Number(baseName(a.file) < baseName(b.file)));
}

const baseName = (file: string): string => file.slice(file.lastIndexOf('/') + 1);

function parseSetting(line: string): readonly FileSetting[] {
  const [, file, key, value] = /^(\/[^:]*):\s*-?([\w./-]+)\s*=\s*(.*)$/.exec(line.trimEnd()) ?? [];
  return file === undefined || key === undefined || value === undefined ? [] : [{ file, key: sysctlKey(key), value }];
}

/** Returns a note for each setting that a later file overrides at boot. */
export function describeOverrides(
  settings: SysctlValues,
  { later }: { readonly later: readonly FileSetting[] },
): readonly string[] {
  const last = new Map(later.map((setting) => [setting.key, setting]));
  return Object.entries(settings).flatMap(([name, desired]) => {
    const key = sysctlKey(name);
    const override = last.get(key);
    if (override === undefined || sameSysctl(key, override.value, String(desired))) return [];
    return [`${override.file} overrides ${key} with ${override.value} at boot (expected ${desired}): remove that line`];
  });
}
