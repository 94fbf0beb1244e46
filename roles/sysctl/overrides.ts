import { type Probe, sh } from '../../lib/index.ts';
import { sameSysctl, sections, sysctlKey } from '../../lib/internal.ts';

interface SysctlEnvironment {
  readonly hasNetworkManager: boolean;
  /** systemd-networkd runs, and has written its state. */
  readonly hasNetworkd: boolean;
  /** Settings from files that are applied after konverge's file at boot, in that order. */
  readonly later: readonly { readonly file: string; readonly key: string; readonly value: string }[];
}

/** The sysctl.d(5) prefixes. A file in an earlier directory masks files of the same name in later ones. */
const folders = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'] as const;

/** Detects NetworkManager and systemd-networkd, and reads the sysctl.d(5) files, in any directory, that sort after `name`. */
export function sysctlEnvironmentProbe(name: string): Probe<SysctlEnvironment> {
  return sections(
    'sysctl-environment',
    {
      networkManager: sh`[ ! -d /etc/NetworkManager/conf.d ] || echo yes`,
      networkd: sh`[ ! -e /run/systemd/netif/state ] || echo yes`,
      files: sh`set --
for folder in ${folders}; do
  for file in "$folder"/sysctl.d/*.conf; do
    if [ -e "$file" ]; then echo "$file:"; set -- "$@" "$file"; fi
  done
done
grep -s '' /dev/null "$@"
exit 0`,
    },
    (output) => {
      const rows = output('files').split('\n');
      const files = [...new Set(rows.map((row) => row.slice(0, row.indexOf(':'))))];
      const unmasked = files.filter((file) => files.find((other) => baseName(other) === baseName(file)) === file);
      return {
        hasNetworkManager: output('networkManager') !== '',
        hasNetworkd: output('networkd') !== '',
        later: rows
          .flatMap(parseSetting)
          .filter(({ file }) => baseName(file) > name && unmasked.includes(file))
          .toSorted((a, b) => (baseName(a.file) < baseName(b.file) ? -1 : 1)),
      };
    },
  );
}

const baseName = (file: string): string => file.slice(file.lastIndexOf('/') + 1);

function parseSetting(line: string): SysctlEnvironment['later'] {
  const [, file, key, value] = /^(\/[^:]*):\s*-?([\w./-]+)\s*=\s*(.*)$/.exec(line.trimEnd()) ?? [];
  return file === undefined || key === undefined || value === undefined ? [] : [{ file, key: sysctlKey(key), value }];
}

/** Returns a note for each setting that a later file overrides at boot. */
export function describeOverrides(
  settings: Readonly<Record<string, string | number>>,
  { later }: SysctlEnvironment,
): readonly string[] {
  const last = new Map(later.map((setting) => [setting.key, setting]));
  return Object.entries(settings).flatMap(([name, desired]) => {
    const key = sysctlKey(name);
    const override = last.get(key);
    if (override === undefined || sameSysctl(key, override.value, String(desired))) return [];
    return [`${override.file} overrides ${key} with ${override.value} at boot (expected ${desired}): remove that line`];
  });
}
