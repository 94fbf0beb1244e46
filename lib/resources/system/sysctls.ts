import { badInput, commandFailed, type KonvergeError, refused } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Resource, Writer } from '../contract.ts';
import { atomicWrite } from '../files/atomic-write.ts';
import { file } from '../files/file.ts';
import { rootFile } from '../files/ownership.ts';
import type { FileState } from '../files/path-probe.ts';
import { applyFile, pickRestartTrigger, probeWithFile } from '../files/with-file.ts';
import { type Findings, findingsAfter, withFindings } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { nonEmptyLines } from '../parse.ts';
import { fileSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { describeOverrides, findLaterSettings, printSysctlFiles } from './sysctl-overrides.ts';
import { describeUnset, printNeighbors } from './sysctl-unset.ts';
import {
  formatSysctls,
  normalizeWhitespace,
  parseSysctls,
  resettingKeys,
  type SysctlSetting,
  type SysctlValues,
  sameSysctl,
  sysctlKey,
} from './sysctl-values.ts';

/** The runtime state of one key. */
export interface LiveSysctl {
  /** Undefined if the kernel has no such key. */
  readonly value: string | undefined;
  /** False if the key belongs to another network namespace or is on a read-only mount. */
  readonly writable: boolean;
  /** True if writing triggers an action instead of storing a value. */
  readonly writeOnly: boolean;
  /** Why an earlier attempt to set this value failed: `absent` (no such key) or `denied` (not permitted). */
  readonly previousFailure: 'absent' | 'denied' | undefined;
}

export interface SysctlState extends Findings {
  readonly file: FileState;
  readonly live: ReadonlyMap<string, LiveSysctl>;
}

/**
 * Writes /etc/sysctl.d/NAME with exactly these keys and sets them in the running kernel. A key that cannot be set (in a
 * container, or unknown to the kernel) is still written to the file, and gets a note. The attempt is recorded on the
 * host, so the next run reports no change. A misspelled key is a fault, and so is one that a later file overrides at
 * boot. A value that the kernel rejects is an error.
 * @throws BadInput for an invalid key or value, before connecting; Refused for a write-only key
 * @example
 * ```ts
 * await ensure(sysctls('90-shop.conf', { 'vm.swappiness': 10, 'net.core.somaxconn': 4096 }));
 * ```
 */
export function sysctls(name: string, values: SysctlValues): Resource<SysctlState, SysctlOutcome> {
  const resource = sysctlsWithoutLeftoverNote(name, values);
  return {
    ...resource,
    async apply(host, state, prior) {
      const outcome = await resource.apply(host, state, prior);
      const leftovers = listPersistedKeys(state).filter((key) => !state.live.has(key));
      if (leftovers.length > 0) host.note?.(describeLeftovers(name, leftovers), 'sysctl-kept');
      return outcome;
    },
  };
}

const describeLeftovers = (name: string, keys: readonly string[]): string =>
  `${name} no longer sets ${keys.join(', ')}, but the kernel keeps the current value until the next boot; to change it now, declare the value that you want`;

/** For a role that restores the keys which leave the file. */
export function sysctlsWithoutLeftoverNote(name: string, values: SysctlValues): Resource<SysctlState, SysctlOutcome> {
  if (!/^[A-Za-z0-9][A-Za-z0-9_.-]*\.conf$/.test(name))
    throw badInput(`${name} is not a valid sysctl.d file name`, { fix: 'use a name such as 90-custom.conf' });

  const settings = parseSysctls(values);
  const confFile = file(`/etc/sysctl.d/${name}`, { ...rootFile, content: formatSysctls(settings) });
  const probe = probeWithFile(
    confFile,
    liveScript(settings),
    (state, rows): SysctlState => ({ file: state, live: parseLive(settings, rows) }),
  );

  return {
    ...kindWithTraits('sysctls', { hasOneContent: true, subjects: [fileSubject(confFile.id)] }),
    id: name,
    needsRoot: onlyRootCan('set kernel parameters'),
    probe: withFindings(probe, lines(printNeighbors(settings), printSysctlFiles), (rows, { live }) => [
      ...settings.flatMap((setting) => describeUnset(setting, live.get(setting.key)?.value, rows)),
      ...describeOverrides(values, findLaterSettings(rows, name)),
    ]),
    diff: (state, prior) => [
      ...confFile.diff(state.file, prior),
      ...listPersistedKeys(state).flatMap((key) =>
        state.live.has(key) ? [] : { path: `remove ${key} from the file`, isDetail: true },
      ),
      ...findDiffering(settings, state).map(({ key, value }) => ({
        path: key,
        from: state.live.get(key)?.value,
        to: value,
      })),
    ],
    refuse: ({ live }) => writeOnlyError(live),
    async apply(host, state, prior) {
      await applyFile(host, confFile, state.file, prior);
      const readOnly = [...state.live].filter(([, { value, writable }]) => value !== undefined && !writable);
      const unsettable = await setSysctls(host, selectKeysToSet(settings, state));
      return { notSettable: [...readOnly.map(([key]) => `${key}: read-only on this host`), ...unsettable] };
    },
    ...pickRestartTrigger(confFile),
    owns: { [confFile.id]: confFile.evidence?.digest ?? '' },
    manages: Object.fromEntries(settings.map(({ key, value }) => [`sysctl ${key}`, value])),
  };
}

/** Lists the keys of a file that differs from the desired one. */
export function listPersistedKeys({ file: current }: SysctlState): readonly string[] {
  const text = current.type === 'file' ? (current.content?.toString() ?? '') : '';
  return [...text.matchAll(/^([\w./*-]+) *=/gm)].map(([, key = '']) => sysctlKey(key));
}

/**
 * Prints the mounts in /proc and, relative to /proc/sys: `w PATH` for writable keys, stat(1)'s `%A %n` for existing
 * keys, `PATH:LINE` for their values, and the recorded attempts. One process per key would take a second on a busy host.
 * The `read` builtin is not an option, because it reads one byte at a time and the kernel only serves the first read.
 */
function liveScript(settings: readonly SysctlSetting[]): Script {
  const paths = settings.map(({ path }) => path);
  // For root, busybox reports every file as writable, so the mode and the mount options are checked as well.
  return sh`
cd /proc/sys || exit
sed -n 's|^[^ ]* \(/proc[^ ]*\) [^ ]* \(r[ow]\).*|mount \1 \2|p' /proc/mounts
for path in ${paths}; do if [ -w "$path" ]; then printf 'w %s\n' "$path"; fi; done
${paths.length === 0 ? sh`` : sh`stat -c '%A %n' ${paths} 2>/dev/null`}
echo ${separator}
grep -s '' /dev/null ${paths}
echo ${separator}
cat ${unsettableFile} 2>/dev/null
exit 0`;
}

const separator = '--';

function parseLive(settings: readonly SysctlSetting[], extra: readonly string[]): ReadonlyMap<string, LiveSysctl> {
  const first = extra.indexOf(separator);
  const second = extra.indexOf(separator, first + 1);
  const attributeLines = extra.slice(0, first);
  const valueLines = extra.slice(first + 1, second);
  const mounts = findingsAfter('mount', attributeLines);
  const attempts = new Set(extra.slice(second + 1));
  return new Map(
    settings.map(({ key, value, path }) => {
      const mode = attributeLines.find((line) => /^-\S+ /.test(line) && line.endsWith(` ${path}`));
      const values = valueLines
        .filter((line) => line.startsWith(`${path}:`))
        .map((line) => line.slice(path.length + 1));
      const current = mode === undefined ? undefined : normalizeWhitespace(values.join(' '));
      const writable = attributeLines.includes(`w ${path}`) && mode?.[2] === 'w' && !isMountedReadOnly(path, mounts);
      const writeOnly = mode !== undefined && mode[1] !== 'r';
      const previousFailure = (['absent', 'denied'] as const).find((reason) =>
        attempts.has(`${key}=${value} ${reason}`),
      );
      return [key, { value: current, writable, writeOnly, previousFailure }];
    }),
  );
}

/** The innermost mount decides: LXC mounts /proc/sys read-only, and /proc/sys/net writable. Each row is `POINT ro|rw`. */
function isMountedReadOnly(path: string, mounts: readonly string[]): boolean {
  const enclosing = mounts.filter((row) => `/proc/sys/${path}/`.startsWith(row.replace(/ r[ow]$/, '/')));
  const innermost = enclosing.toSorted((a, b) => a.length - b.length).at(-1);
  return innermost?.endsWith(' ro') === true;
}

function findDiffering(settings: readonly SysctlSetting[], { live }: SysctlState): readonly SysctlSetting[] {
  return settings.filter(({ key, value }) => {
    const current = live.get(key);
    if (current === undefined || current.writeOnly || isUnsettable(current)) return false;
    return current.value === undefined || !sameSysctl(key, current.value, value);
  });
}

function writeOnlyError(live: SysctlState['live']): KonvergeError | undefined {
  const [key] = [...live].flatMap(([name, { writeOnly }]) => (writeOnly ? [name] : []));
  if (key === undefined) return undefined;
  return refused(`sysctl ${key} is write-only: it triggers an action instead of storing a value`, {
    fix: `remove the key; run \`sysctl -w ${key}=1\` manually when needed`,
  });
}

/** An attempt on an absent key is ignored once the key exists, for example after its module is loaded. */
function isUnsettable({ value, writable, previousFailure }: LiveSysctl): boolean {
  if (value === undefined) return previousFailure === 'absent';
  return !writable || previousFailure === 'denied';
}

/** Returns the keys that differ, or all writable keys if one of those resets others. */
function selectKeysToSet(settings: readonly SysctlSetting[], state: SysctlState): readonly SysctlSetting[] {
  const differing = findDiffering(settings, state);
  if (!differing.some(({ key }) => resettingKeys.has(key))) return differing;
  return settings.filter((setting) => differing.includes(setting) || state.live.get(setting.key)?.writable === true);
}

/** The result of `apply`: the keys that this host cannot set, each with the reason. */
export interface SysctlOutcome {
  readonly notSettable: readonly string[];
}

/** Records failed attempts as `KEY=VALUE REASON`, so that the next run does not report them as changes. */
const unsettableFile = '/var/lib/konverge/sysctl-unsettable';

/**
 * Sets kernel parameters, and returns a description of each one that this host cannot set.
 * @throws CommandFailed listing the values that the kernel rejected or altered
 */
export async function setSysctls(host: Writer, settings: readonly SysctlSetting[]): Promise<readonly string[]> {
  if (settings.length === 0) return [];
  const { stdout } = await host.run(setScript(settings), { what: `set ${settings.length} kernel parameters` });
  const results = nonEmptyLines(stdout.toString()).flatMap((row): readonly SetResult[] => {
    const [, index, status = '', detail = ''] = /^(\d+) (\w+) ?(.*?) *$/.exec(row) ?? [];
    const setting = settings[Number(index)];
    return setting === undefined ? [] : [{ ...setting, status, detail }];
  });
  const unsettable = results.filter(isDeniedOrAbsent);
  await recordUnsettable(host, unsettable);
  const rejected = results.filter((result) => !isDeniedOrAbsent(result)).flatMap(describeRejection);
  if (rejected.length > 0) {
    throw commandFailed(`the kernel rejected ${rejected.join('; ')}`, {
      fix: 'use a value that this kernel accepts; see admin-guide/sysctl and networking/ip-sysctl in its documentation',
      touched: true,
    });
  }
  return unsettable.map(({ key, value, status }) => {
    const reason = status === 'absent' ? 'the kernel has no such key' : 'permission denied by the kernel';
    return `${key} = ${value}: ${reason}`;
  });
}

interface SetResult extends SysctlSetting {
  /** `absent`, `refused` (`detail` is the error) or `now` (`detail` is the new value). */
  readonly status: string;
  readonly detail: string;
}

/** Writes each value and reads it back. Uses printf(1), because the builtin does not report the kernel's error. */
function setScript(settings: readonly SysctlSetting[]): Script {
  const writes = settings.map(({ path, value }, i) => sh`put ${i} ${`/proc/sys/${path}`} ${value}`);
  return sh`
put() {
  if [ ! -e "$2" ]; then echo "$1 absent"
  elif error=$( { env printf '%s\n' "$3" >"$2"; } 2>&1); then echo "$1 now $(tr '\n' ' ' <"$2")"
  else echo "$1 refused \${error##*: }"; fi
}
${lines(...writes)}
exit 0`;
}

/** A container cannot set host-wide parameters, regardless of the file mode. */
const isDeniedOrAbsent = ({ status, detail }: SetResult): boolean =>
  status === 'absent' || (status === 'refused' && /permission denied|not permitted|read-only/i.test(detail));

function describeRejection({ key, value, status, detail }: SetResult): readonly string[] {
  if (status === 'refused') return [`${key} = ${value}: ${detail}`];
  return sameSysctl(key, detail, value) ? [] : [`${key} = ${value}: reads back as ${detail}`];
}

/** Replaces the recorded attempts for these keys and keeps the others, which may belong to another sysctl.d file. */
async function recordUnsettable(host: Writer, failed: readonly SetResult[]): Promise<void> {
  if (failed.length === 0) return;
  const { stdout } = await host.run(sh`cat ${unsettableFile} 2>/dev/null; :`, { what: 'read unsettable sysctls' });
  const kept = nonEmptyLines(stdout.toString()).filter((line) => !failed.some(({ key }) => line.startsWith(`${key}=`)));
  const added = failed.map(({ key, value, status }) => `${key}=${value} ${status === 'absent' ? status : 'denied'}`);
  const content = [...kept, ...added].map((line) => `${line}\n`).join('');
  await atomicWrite(host, unsettableFile, { content, mode: 0o644, owner: 'root', group: 'root' });
}
