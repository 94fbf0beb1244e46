// Finds the settings of a unit file that the host's systemd would skip, because they are misspelled or misplaced.

import { type Fault, fault } from '../../core/faults.ts';
import { editDistance } from '../../core/suggest.ts';
import { type Script, sh } from '../../script/sh.ts';

/** Every supported systemd knows these, so a unit that has no others costs the host no process. */
const commonKeys: Readonly<Record<string, string>> = {
  Unit: 'Description Documentation After Before Wants Requires RequiresMountsFor PartOf StartLimitIntervalSec StartLimitBurst',
  Service: `Type ExecStart ExecStartPre ExecStartPost ExecReload ExecStop Restart RestartSec RemainAfterExit User Group
    DynamicUser WorkingDirectory Environment EnvironmentFile KillMode Delegate TasksMax Slice LimitNOFILE Nice OOMScoreAdjust
    TimeoutStartSec TimeoutStopSec SuccessExitStatus SyslogIdentifier IgnoreSIGPIPE StateDirectory RuntimeDirectory`,
  Socket: 'ListenStream',
  Timer: 'OnCalendar OnBootSec OnUnitActiveSec Persistent RandomizedDelaySec AccuracySec',
  Install: 'WantedBy RequiredBy Alias Also',
};

const common: ReadonlySet<string> = new Set(
  Object.entries(commonKeys).flatMap(([section, keys]) => keys.split(/\s+/).map((key) => `${section}.${key}`)),
);

/** Lists the keys as `SECTION.KEY`, without those of extensions (systemd.syntax(7)). */
export function listKeys(content: string): readonly string[] {
  const lines = content.split(/\r?\n/).filter((line) => !/^\s*[#;]/.test(line));
  const keys = new Set<string>();
  let section = '';
  for (const line of lines
    .join('\n')
    .replaceAll(/(?<!\\)((?:\\\\)*)\\\n/g, '$1 ')
    .split('\n')) {
    section = /^\s*\[(.*)\]\s*$/.exec(line)?.[1] ?? section;
    const key = /^\s*(\w+)\s*=/.exec(line)?.[1];
    if (key !== undefined && /^\w*$/.test(section)) keys.add(`${section}.${key}`);
  }
  return [...keys];
}

export const listUncommonKeys = (content: string): readonly string[] =>
  listKeys(content).filter((key) => !common.has(key));

/** Prints `keys SECTION.KEY...` with all that systemd knows for this type of unit, if one of `keys` is not among them. */
export function printKnownKeys(name: string, keys: readonly string[]): Script {
  if (keys.length === 0) return sh``;

  const type = name.slice(name.lastIndexOf('.') + 1);
  return sh`[ "\${all_keys-}" ] || all_keys=$(PATH=$PATH:/usr/lib/systemd:/lib/systemd systemd --dump-configuration-items 2>/dev/null)
printf '%s\n' "$all_keys" |
  awk -F '[]=[]' -v type=${type} -v wanted=${keys.join(' ')} '
    /^\[/ { section = $2; next }
    NF > 1 && (section == "Unit" || section == "Install" || tolower(section) == type) {
      known[section "." $1] = 1; all = all " " section "." $1
    }
    END { for (i = split(wanted, keys, " "); i > 0; i--) if (all && !(keys[i] in known)) { print "keys" all; exit } }'`;
}

/** Keys of later releases of systemd that differ from an older one by a single letter. */
const newerKeys = /MemoryZSwapMax$/;

/** Any other unknown key may be one of a newer systemd. */
export function findIgnoredKeys(path: string, keys: readonly string[], known: readonly string[]): Fault | undefined {
  const found = keys
    .filter((key) => !known.includes(key) && !newerKeys.test(key))
    .flatMap((key) => {
      const distance = (other: string): number => editDistance(nameOf(key).toLowerCase(), nameOf(other).toLowerCase());
      const meant = known.find((other) => distance(other) === 0) ?? known.find((other) => distance(other) === 1);
      return meant === undefined ? [] : { key, meant };
    });
  if (found.length === 0) return undefined;

  return fault('unit-setting-ignored', {
    message: `systemd would ignore ${found.map(({ key }) => describeKey(key)).join(', ')} of ${path}`,
    fix: `write ${found.map(({ meant }) => describeKey(meant)).join(', ')}`,
  });
}

const nameOf = (key: string): string => key.slice(key.indexOf('.') + 1);

const describeKey = (key: string): string =>
  `${nameOf(key)}= ${key.startsWith('.') ? 'before the first section' : `in [${key.slice(0, key.indexOf('.'))}]`}`;
