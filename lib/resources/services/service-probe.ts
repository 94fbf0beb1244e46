import { batchable } from '../../script/batch.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';

/** What konverge itself last started or reloaded the unit with. */
export interface StartRecord {
  /** systemd's id of that run of the unit, new with each start */
  readonly invocation: string;
  readonly restartDigest: string;
  readonly reloadDigest: string;
  /** when it was written, microseconds since the epoch */
  readonly at: number;
}

export interface ServiceState {
  /** the unit's own name, where it was asked for by an alias */
  readonly id: string;
  /** LoadState of systemctl(1): loaded, not-found, masked, bad-setting, error */
  readonly load: string;
  /** ActiveState: active, reloading, inactive, failed, activating, deactivating */
  readonly active: string;
  readonly sub: string;
  /** UnitFileState: enabled, static, masked …, empty when there is no unit file */
  readonly file: string;
  /** what a unit that starts at boot is made from at each boot, when systemctl cannot disable it: /etc/fstab, a container's file */
  readonly madeFrom: string | undefined;
  readonly invocation: string;
  /** when the running process was started, microseconds since the epoch */
  readonly started: number | undefined;
  readonly note: StartRecord | undefined;
  /** mtimes of the asked paths, microseconds since the epoch, in the asked order; undefined = no such file */
  readonly modified: readonly (number | undefined)[];
}

const properties =
  'Id,LoadState,ActiveState,SubState,UnitFileState,SourcePath,WantedBy,RequiredBy,InvocationID,ExecMainStartTimestamp,InactiveExitTimestamp';

export const startRecordDir = '/var/lib/konverge/units';

export function serviceProbe(unit: string, paths: readonly string[]): Probe<ServiceState> {
  const note = noteOf(unit);
  return { script: unitQuestion({ unit, paths }), parse: (out) => parseServiceState(out.toString(), { note, paths }) };
}

const noteOf = (unit: string): string => `${startRecordDir}/${unit}`;

/**
 * Exits 0 when `service` has last started or otherwise changed the unit, and none of these files has been changed or replaced since: by their ctime, which
 * nobody can set back (inode(7)). A file that is not there has been.
 */
export const startedAfter = (unit: string, files: readonly string[]): Script =>
  sh`[ -z "$(find -H ${files} -prune -cnewer ${noteOf(unit)} 2>/dev/null || echo unknown)" ]`;

interface Asked {
  readonly unit: string;
  readonly paths: readonly string[];
}

const unitQuestion = batchable<Asked>(
  (asked) => probeScript([asked]),
  (all) => ({ script: probeScript(all), answers: (out) => apart(out, all) }),
);

// TZ and us+utc make the timestamps exact and of one form on every host; stat(1) is asked for the same form, once for all.
function probeScript(asked: readonly Asked[]): Script {
  const notes = asked.map(({ unit }) => noteOf(unit));
  return sh`
export TZ=UTC
systemctl show --timestamp=us+utc -p ${properties} -- ${asked.map(({ unit }) => unit)} || exit
for each in ${notes}; do
  note=
  if [ -f "$each" ]; then IFS= read -r note <"$each" || :; fi 2>/dev/null
  printf 'note=%s\n' "$note"
done
stat -c 'at %n=%y' ${[...new Set([...notes, ...asked.flatMap(({ paths }) => paths)])]} 2>/dev/null
exit 0`;
}

/** systemctl parts its units by an empty line; what is said of paths is the same for all who ask. */
function apart(out: Buffer, asked: readonly Asked[]): readonly Buffer[] | undefined {
  const text = out.toString();
  const end = text.indexOf('\nnote=') + 1;
  const units = text.slice(0, end).trimEnd().split('\n\n');
  const rest = text.slice(end).split('\n');
  if (units.length !== asked.length) return undefined;
  const times = rest.slice(asked.length);
  return units.map((unit, i) => Buffer.from([unit, rest[i], ...times].join('\n')));
}

/** Source of the format: `systemctl show`, one KEY=VALUE a line (systemctl(1)). */
export function parseServiceState(
  out: string,
  { note, paths }: { readonly note: string; readonly paths: readonly string[] },
): ServiceState {
  const pairs = out.split('\n').map(splitPair);
  const value = (key: string): string => pairs.find(([each]) => each === key)?.[1] ?? '';
  return {
    id: value('Id'),
    load: value('LoadState'),
    active: value('ActiveState'),
    sub: value('SubState'),
    ...bootOf(value),
    invocation: value('InvocationID'),
    started: microseconds(value('ExecMainStartTimestamp')) ?? microseconds(value('InactiveExitTimestamp')),
    note: parseNote(value('note'), microseconds(value(`at ${note}`))),
    modified: paths.map((path) => microseconds(value(`at ${path}`))),
  };
}

/** A script of /etc/init.d is a generated unit whether it starts at boot or not, and systemctl enables and disables it. */
function bootOf(value: (key: string) => string): Pick<ServiceState, 'file' | 'madeFrom'> {
  const file = value('UnitFileState');
  if (file !== 'generated') return { file, madeFrom: undefined };
  const isWanted = `${value('WantedBy')}${value('RequiredBy')}` !== '';
  const source = value('SourcePath');
  if (/\/init\.d\//.test(source)) return { file: isWanted ? 'enabled' : 'disabled', madeFrom: undefined };
  return { file, madeFrom: isWanted ? source || 'a generator' : undefined };
}

function splitPair(line: string): readonly [string, string] {
  const at = line.indexOf('=');
  return at < 0 ? ['', ''] : [line.slice(0, at), line.slice(at + 1)];
}

function parseNote(text: string, at: number | undefined): StartRecord | undefined {
  const [invocation, restartDigest, reloadDigest] = text.split(' ');
  if (!invocation || !restartDigest || !reloadDigest || at === undefined) return undefined;
  return { invocation, restartDigest, reloadDigest, at };
}

/** `Sun 2026-11-22 14:11:07.036953 UTC` (systemd) and `2026-11-22 14:11:06.988176914 +0000` (stat). */
function microseconds(time: string): number | undefined {
  const [, day, clock, fraction = ''] = /(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d)(?:\.(\d+))?/.exec(time) ?? [];
  if (day === undefined || clock === undefined) return undefined;
  return Date.parse(`${day}T${clock}Z`) * 1000 + Number(fraction.slice(0, 6).padEnd(6, '0'));
}
