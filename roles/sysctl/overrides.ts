import { type Probe, sh } from '../../lib/index.ts';
import { sameSysctl, sysctlKey } from '../../lib/internal.ts';

export interface SysctlEnvironment {
  readonly hasNetworkManager: boolean;
  /** settings of files that are read after ours at boot, last one last */
  readonly later: readonly { readonly file: string; readonly key: string; readonly value: string }[];
}

/** Where the files of sysctl.d(5) lie; one in an earlier folder stands for those of the same name in later ones. */
const folders = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'] as const;

/** What else has a say: NetworkManager, and the files that sysctl.d(5) sorts after `name`, whatever their folder. */
export function sysctlEnvironmentProbe(name: string): Probe<SysctlEnvironment> {
  return {
    script: sh`
if [ -d /etc/NetworkManager/conf.d ]; then echo networkmanager; else echo none; fi
set --
for folder in ${folders}; do
  for file in "$folder"/sysctl.d/*.conf; do
    if [ -e "$file" ]; then echo "$file:"; set -- "$@" "$file"; fi
  done
done
grep -s '' /dev/null "$@"
exit 0`,
    parse(out) {
      const [first = '', ...rows] = out.toString().split('\n');
      const files = [...new Set(rows.map((row) => row.slice(0, row.indexOf(':'))))];
      const inForce = files.filter((file) => files.find((each) => nameOf(each) === nameOf(file)) === file);
      return {
        hasNetworkManager: first === 'networkmanager',
        later: rows
          .flatMap(parseSetting)
          .filter(({ file }) => nameOf(file) > name && inForce.includes(file))
          .toSorted((a, b) => (nameOf(a.file) < nameOf(b.file) ? -1 : 1)),
      };
    },
  };
}

const nameOf = (file: string): string => file.slice(file.lastIndexOf('/') + 1);

function parseSetting(line: string): SysctlEnvironment['later'] {
  const [, file, key, value] = /^(\/[^:]*):\s*-?([\w./-]+)\s*=\s*(.*)$/.exec(line.trimEnd()) ?? [];
  return file === undefined || key === undefined || value === undefined ? [] : [{ file, key: sysctlKey(key), value }];
}

/** What a boot would set to something else than wished, in words. */
export function describeOverrides(
  settings: Readonly<Record<string, string | number>>,
  { later }: SysctlEnvironment,
): readonly string[] {
  const last = new Map(later.map((each) => [each.key, each]));
  return Object.entries(settings).flatMap(([name, wish]) => {
    const key = sysctlKey(name);
    const found = last.get(key);
    if (found === undefined || sameSysctl(key, found.value, String(wish))) return [];
    return [`${found.file} sets ${key} = ${found.value} after us at boot (wished ${wish}): remove that line`];
  });
}
