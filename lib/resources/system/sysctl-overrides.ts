// Finds the files that set a key again after konverge's file.

import { fault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Remark } from '../note-ids.ts';
import { type SysctlValues, sameSysctl, sysctlKey } from './sysctl-values.ts';

export interface FileSetting {
  readonly file: string;
  readonly key: string;
  readonly value: string;
}

/** A file in an earlier directory masks files of the same name in later ones. */
const folders = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'] as const;

const procpsFile = '/etc/sysctl.conf';
const ufwFile = '/etc/ufw/sysctl.conf';

/** The files outside sysctl.d(5), and when they are applied. */
const otherFiles: ReadonlyMap<string, string> = new Map([
  [procpsFile, 'at each `sysctl --system` or `sysctl -p`'],
  [ufwFile, 'whenever ufw starts'],
]);

/** Prints `FILE:` for each file, and `FILE:LINE` for its lines. */
export const printSysctlFiles: Script = sh`set --
for folder in ${folders}; do
  for file in "$folder"/sysctl.d/*.conf; do
    if [ -e "$file" ]; then echo "$file:"; set -- "$@" "$file"; fi
  done
done
if grep -qsi '^ENABLED=.*yes' /etc/ufw/ufw.conf && grep -qs ${`^IPT_SYSCTL=.*${ufwFile}`} /etc/default/ufw; then
  set -- "$@" ${ufwFile}
fi
grep -s '' /dev/null "$@" /etc/sysctl.conf
exit 0`;

/** Returns the settings that are applied after the file `name`, in that order. `rows` is the output of `printSysctlFiles`. */
export function findLaterSettings(rows: readonly string[], name: string): readonly FileSetting[] {
  const files = [...new Set(rows.map((row) => row.slice(0, row.indexOf(':'))))];
  const unmasked = files.filter((file) => files.find((other) => baseName(other) === baseName(file)) === file);
  return rows
    .flatMap(parseSetting)
    .filter(({ file }) => otherFiles.has(file) || (baseName(file) > name && unmasked.includes(file)))
    .toSorted((a, b) => Number(baseName(a.file) > baseName(b.file)) - Number(baseName(a.file) < baseName(b.file)));
}

const baseName = (file: string): string => file.slice(file.lastIndexOf('/') + 1);

function parseSetting(line: string): readonly FileSetting[] {
  const [, file, key, value] = /^(\/[^:]*):\s*-?([\w./-]+)\s*=\s*(.*)$/.exec(line.trimEnd()) ?? [];
  return file === undefined || key === undefined || value === undefined ? [] : [{ file, key: sysctlKey(key), value }];
}

/** Returns a fault for each setting that another file overrides at boot, and a note if only a command would. */
export function describeOverrides(settings: SysctlValues, later: readonly FileSetting[]): readonly Remark[] {
  return Object.entries(settings).flatMap(([name, desired]) => {
    const key = sysctlKey(name);
    const found = later.filter((setting) => setting.key === key);
    const last = new Map(found.map((setting) => [otherFiles.get(setting.file) ?? 'at boot', setting]));
    return [...last]
      .filter(([, { value }]) => !sameSysctl(key, value, String(desired)))
      .map(([when, { file, value }]): Remark => {
        const message = `${file} overrides ${key} with ${value} ${when} (expected ${desired})`;
        if (file === procpsFile) return { id: 'sysctl-overridden', text: `${message}: remove that line` };

        return fault('sysctl-overridden', {
          message,
          fix:
            file === ufwFile
              ? 'change that line with line()'
              : `use a name that sorts after ${baseName(file)}, or remove that line`,
          isIntended: (declared) => declared.has(`file ${file}`) || declared.has(`sysctls ${baseName(file)}`),
        });
      });
  });
}
