import {
  parseUnstampedPeriod,
  printUnstampedPeriod,
  type UnstampedPeriod,
} from '../../migrations/unstamped-changes.ts';
import { batchable } from '../../script/batch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { rootStateDir, statePath, statePaths } from '../../script/state-dir.ts';
import type { Probe } from '../contract.ts';
import { readFields } from '../parse.ts';
import { printRestartLoops } from './crash-check.ts';
import { probeUserManager } from './user-manager.ts';

/** The version of a resource that a unit has loaded. */
export interface LoadedVersion {
  readonly digest: string;
  /** The time of the resource's last change in microseconds since the epoch, or 0. */
  readonly changedAt: number;
}

/** Records the configuration that konverge last started or reloaded the unit with. */
export interface StartRecord {
  /** systemd's InvocationID, which changes on every start. */
  readonly invocation: string;
  readonly restartDigest: string;
  readonly reloadDigest: string;
  /** By resource, for all roles that share the unit. Empty in a record from before 0.4.0. */
  readonly loaded: ReadonlyMap<string, LoadedVersion>;
  /** In microseconds since the epoch. */
  readonly writtenAt: number;
}

export interface ServiceState {
  /** The unit's primary name, which differs from the requested name for an alias. */
  readonly id: string;
  /** LoadState from systemctl(1): loaded, not-found, masked, bad-setting or error. */
  readonly load: string;
  /** ActiveState: active, reloading, inactive, failed, activating or deactivating. */
  readonly active: string;
  readonly sub: string;
  /** UnitFileState, such as enabled, static or masked. Empty if there is no unit file. */
  readonly file: string;
  /** The source of a generated unit that starts at boot and that systemctl cannot disable, such as /etc/fstab. */
  readonly generatedFrom: string | undefined;
  /** Whether another unit wants or requires this one. */
  readonly isWanted?: boolean;
  /** The names of those units. */
  readonly wantedBy?: readonly string[];
  /** The active sockets, timers and paths that start this unit, if the probe asked for them. */
  readonly triggers?: readonly string[];
  /** Set if the unit file is the administrator's or a user's, and not a package's. */
  readonly isLocal?: boolean;
  /** Set if a socket, a timer, a path, D-Bus or the state of another unit starts it. */
  readonly isStartedOnDemand?: boolean;
  /** Set if its main process is a master of nginx that has no child. */
  readonly hasNoWorkers?: boolean;
  /** Set if it has failed, or has crashed again while the probe watched it. */
  readonly isCrashing?: boolean;
  /** Set if its process has ended without a failure, and systemd will start the next one. */
  readonly isBetweenRuns?: boolean;
  readonly invocation: string;
  /** The start time of the running process, in microseconds since the epoch. */
  readonly started: number | undefined;
  /** True if `started` is rounded down to a second. Before systemd 251, `show` ignores `--timestamp`. */
  readonly isStartRounded?: boolean;
  readonly record: StartRecord | undefined;
  /** The mtime of each requested path that exists, in microseconds since the epoch. */
  readonly modified: ReadonlyMap<string, number>;
  /** Set if a release that wrote no stamps for files has run since the boot. */
  readonly unstamped?: UnstampedPeriod | undefined;
}

export const isUp = ({ active }: ServiceState): boolean => active === 'active' || active === 'reloading';

const starters = ['TriggeredBy', 'BusName', 'BoundBy', 'UpheldBy', 'OnFailureOf', 'OnSuccessOf'];

const properties = `Id,LoadState,ActiveState,SubState,Result,UnitFileState,SourcePath,FragmentPath,WantedBy,RequiredBy,MainPID,NRestarts,InvocationID,ExecMainStartTimestamp,InactiveExitTimestamp,${starters.join()}`;

export const startRecordDir = `${rootStateDir}/units`;

export function serviceProbe(
  unit: string,
  paths: readonly string[],
  user?: string,
  running?: boolean | 'any',
): Probe<ServiceState> {
  const recordPath = startRecordPath(unit, user);
  const readsTriggers = running === false;
  const toScript = (query: UnitQuery): Script => (user === undefined ? unitScript(query) : userUnitScript(query, user));
  return {
    script: toScript({ unit, paths, recordPath, readsTriggers, mustRun: running === true }),
    parse: (out) => parseServiceState(out.toString(), { recordPath, paths }),
  };
}

export const startRecordPath = (unit: string, user?: string): string =>
  `${startRecordDir}/${unit}${user === undefined ? '' : `=${user}`}`;

/**
 * Exits 0 if none of these files was modified or replaced since `service` last started or changed the unit. It compares
 * ctimes, which cannot be set back (inode(7)). A missing file counts as modified.
 */
export const startedAfter = (unit: string, files: readonly string[]): Script =>
  sh`[ -z "$(find -H ${files} -prune -cnewer ${startRecordPath(unit)} 2>/dev/null || echo unknown)" ]`;

interface UnitQuery {
  readonly recordPath: string;
  readonly unit: string;
  readonly paths: readonly string[];
  readonly readsTriggers?: boolean;
  readonly mustRun?: boolean;
}

const unitScript = batchable<UnitQuery>(
  (query) => systemUnitsScript([query]),
  (queries) => ({ script: systemUnitsScript(queries), answers: (out) => splitBatchOutput(out, queries) }),
);

/** Only root changes system units, so their state is root's, whoever reads it. */
const systemUnitsScript = (queries: readonly UnitQuery[]): Script =>
  probeScript(
    queries,
    (paths) => sh`${paths}`,
    queries.some(({ paths }) => paths.length > 0) ? printUnstampedPeriod : sh``,
  );

const userUnitScript = (query: UnitQuery, user: string): Script =>
  lines(probeUserManager(user), probeScript([query], statePaths, sh`printf 'state=%s\n' ${statePath(rootStateDir)}`));

// TZ and us+utc give exact timestamps in the same format on every host. One stat(1) call covers all paths.
function probeScript(
  queries: readonly UnitQuery[],
  locate: (paths: readonly string[]) => Script,
  extra: Script,
): Script {
  const recordPaths = queries.map(({ recordPath }) => recordPath);
  const readsTriggers = queries.some((query) => query.readsTriggers === true);
  const running = queries.flatMap(({ unit, mustRun }) => (mustRun === true ? unit : []));
  return sh`
export TZ=UTC
shown=$(systemctl show --timestamp=us+utc -p ${properties} -- ${queries.map(({ unit }) => unit)}) || exit
printf '%s\n' "$shown"
for path in ${locate(recordPaths)}; do
  record= loaded=
  if [ -f "$path" ]; then { IFS= read -r record; IFS= read -r loaded; } <"$path" || :; fi 2>/dev/null
  printf 'record=%s %s\n' "$record" "$loaded"
done
${readsTriggers ? lines(extra, printActiveTriggers) : extra}
${printIdleMasters}
${running.length === 0 ? sh`` : printRestartLoops(running)}
stat -c 'at %n=%y' ${locate([...new Set([...recordPaths, ...queries.flatMap(({ paths }) => paths)])])} 2>/dev/null
exit 0`;
}

/** nginx does not replace a worker that has ended with a fatal error. The masters of haproxy and Apache exit then. */
const printIdleMasters = sh`for word in $shown; do
  case $word in MainPID=[1-9]*) pid=\${word#*=} name= ;; *) continue ;; esac
  { read -r name <"/proc/$pid/comm"; } 2>/dev/null
  case $name in nginx | openresty) ;; *) continue ;; esac
  grep -qsx "PPid:.$pid" /proc/[0-9]*/status || ! grep -qs '^nginx: master' "/proc/$pid/cmdline" || echo "idle $pid=yes"
done`;

/** Most units have no trigger, and need no second call. */
const printActiveTriggers = sh`case $shown in *TriggeredBy=[[:alnum:]]*)
  systemctl list-units --state=active --type=socket,timer,path --plain --no-legend --full | sed 's/ .*/=yes/; s/^/active /' ;;
esac`;

/** Splits batched output. systemctl separates units with an empty line, and all units share the stat output. */
function splitBatchOutput(out: Buffer, queries: readonly UnitQuery[]): readonly Buffer[] | undefined {
  const text = out.toString();
  const end = text.indexOf('\nrecord=') + 1;
  const units = text.slice(0, end).trimEnd().split('\n\n');
  const rest = text.slice(end).split('\n');
  if (units.length !== queries.length) return undefined;
  const times = rest.slice(queries.length);
  return units.map((unit, i) => Buffer.from([unit, rest[i], ...times].join('\n')));
}

/** Parses the KEY=VALUE lines of `systemctl show` (systemctl(1)). */
export function parseServiceState(
  out: string,
  { recordPath, paths }: { readonly recordPath: string; readonly paths: readonly string[] },
): ServiceState {
  const field = readFields(out.split('\n'), '=');
  const value = (key: string): string => field(key) ?? '';
  const locate = (path: string): string =>
    path.startsWith(`${rootStateDir}/`) ? (field('state') ?? rootStateDir) + path.slice(rootStateDir.length) : path;
  const modifiedAt = (path: string): number | undefined => parseMicroseconds(value(`at ${locate(path)}`));

  const unstamped = parseUnstampedPeriod(value('unstamped'));
  const names = (key: string): readonly string[] => value(key).split(' ').filter(Boolean);
  const wantedBy = [...new Set([...names('WantedBy'), ...names('RequiredBy')])];
  const triggers = names('TriggeredBy').filter((name) => value(`active ${name}`) === 'yes');

  return {
    id: value('Id'),
    load: value('LoadState'),
    active: value('ActiveState'),
    sub: value('SubState'),
    ...parseBootState(value),
    ...(wantedBy.length > 0 && { wantedBy }),
    ...(triggers.length > 0 && { triggers }),
    ...(/^\/etc\/|\/\.config\//.test(value('FragmentPath')) && { isLocal: true }),
    ...(starters.some((key) => value(key) !== '') && { isStartedOnDemand: true }),
    ...(value(`idle ${value('MainPID')}`) === 'yes' && { hasNoWorkers: true }),
    ...(isCrashing(value) && { isCrashing: true }),
    ...(awaitsRestart(value) && value('Result') === 'success' && { isBetweenRuns: true }),
    invocation: value('InvocationID'),
    started: parseMicroseconds(value('ExecMainStartTimestamp')) ?? parseMicroseconds(value('InactiveExitTimestamp')),
    ...(/:\d\d /.test(value('InactiveExitTimestamp')) && { isStartRounded: true }),
    record: parseStartRecord(value('record'), modifiedAt(recordPath)),
    ...(unstamped && { unstamped }),
    modified: new Map(
      paths.flatMap((path) => {
        const time = modifiedAt(path);
        return time === undefined ? [] : [[path, time] as const];
      }),
    ),
  };
}

const awaitsRestart = (value: (key: string) => string): boolean => value('SubState').startsWith('auto-restart');

/** Only a service has a number of restarts. When the host is asked again, a loop may be at another point. */
const isCrashing = (value: (key: string) => string): boolean =>
  value('NRestarts') !== '' &&
  (value(`looping ${value('Id')}`) === 'yes' ||
    (awaitsRestart(value) && value('Result') !== 'success') ||
    value('ActiveState') === 'failed');

/** systemd reports every /etc/init.d script as generated, although systemctl can enable and disable it. */
function parseBootState(value: (key: string) => string): Pick<ServiceState, 'file' | 'generatedFrom' | 'isWanted'> {
  const file = value('UnitFileState');
  const isWanted = `${value('WantedBy')}${value('RequiredBy')}` !== '';
  if (file !== 'generated') return { file, generatedFrom: undefined, ...(isWanted && { isWanted }) };
  const source = value('SourcePath');
  if (/\/init\.d\//.test(source)) return { file: isWanted ? 'enabled' : 'disabled', generatedFrom: undefined };
  return { file, generatedFrom: isWanted ? source || 'a generator' : undefined, ...(isWanted && { isWanted }) };
}

/** Returns the second line of a start record. */
export const formatLoaded = (loaded: StartRecord['loaded']): string =>
  [...loaded].map(([key, { digest, changedAt }]) => `${key}:${digest}:${changedAt}`).join(' ');

function parseStartRecord(text: string, writtenAt: number | undefined): StartRecord | undefined {
  const [invocation, restartDigest, reloadDigest, ...entries] = text.split(' ');
  if (!invocation || !restartDigest || !reloadDigest || writtenAt === undefined) return undefined;
  const loaded = entries.flatMap((entry) => {
    const [, key, digest = '', changedAt] = /^(\w+):(\w+):(\d+)$/.exec(entry) ?? [];
    return key === undefined ? [] : [[key, { digest, changedAt: Number(changedAt) }] as const];
  });
  return { invocation, restartDigest, reloadDigest, loaded: new Map(loaded), writtenAt };
}

/** Parses `Sun 2026-11-22 14:11:07.036953 UTC` (systemd) or `2026-11-22 14:11:06.988176914 +0000` (stat). */
function parseMicroseconds(time: string): number | undefined {
  const [, day, clock, fraction = ''] = /(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d)(?:\.(\d+))?/.exec(time) ?? [];
  if (day === undefined || clock === undefined) return undefined;
  return Date.parse(`${day}T${clock}Z`) * 1000 + Number(fraction.slice(0, 6).padEnd(6, '0'));
}
