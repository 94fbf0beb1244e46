// The scripts that save, confirm, discard and roll back the changes of one `withRollback`. See README.md.

import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { rootStateDir, statePath } from '../../script/state-dir.ts';
import { scaledTimeout } from '../../script/timeout.ts';
import type { AnyResource } from '../contract.ts';
import {
  backupRoot,
  createBackupRoot,
  defineCopies,
  restorablePaths,
  restorePath,
  savePath,
} from '../handlers/rollback.ts';
import { shortHash, stampPath } from '../handlers/watch.ts';
import { withQuery } from '../query.ts';
import type { Undo } from './undo.ts';

const defineStore = shellFile(new URL('./store.sh', import.meta.url));
const defineRestore = shellFile(new URL('./restore.sh', import.meta.url));

/** It exists from the first change of the group until its checks have passed, or it has been rolled back. */
export const rollbackDir = (id: string): string => `${backupRoot}/group-${shortHash(id)}`;

/** The exit code of a script that finds that the host has rolled back by itself. */
export const goneExitCode = 96;

export const ownScript = (script: Script): Script => withQuery({ kind: 'rollback' }, { script }).script;

/** One execution of a group. */
export interface Attempt {
  /** The name of the directory of the saved state. */
  readonly name: string;
  /** Differs in each execution. It names its entries, and the directory for what its rollback overwrites. */
  readonly token: string;
  /** See `Owner`. */
  readonly place: string;
  readonly role: string;
}

const keptRoot = `${rootStateDir}/overwritten`;

/** The functions and variables of the stored program. */
const defineProgram = ({ token }: Attempt): Script =>
  lines(defineCopies(), defineRestore(), sh`attempt=${token} kept=${statePath(`${keptRoot}/${token}`)}`);

const groupScript = (attempt: Attempt, ...steps: readonly Script[]): Script =>
  ownScript(lines(defineProgram(attempt), sh`group=${statePath(`${backupRoot}/${attempt.name}`)}`, ...steps));

const printKept = sh`[ ! -d "$kept" ] || printf 'kept=%s\n' "$kept"`;

/** Splits the output of a script into the directory of the copies that it has kept, and the rest. */
export function parseKept(output: string): { readonly keptIn: string | undefined; readonly rest: string } {
  const [, keptIn, rest = ''] = /^(?:kept=(.*)\n)?([^]*)$/.exec(output) ?? [];
  return { keptIn, rest };
}

const lockIfPresent = sh`lock_group || exit ${goneExitCode}`;
const assertWatched = sh`[ -e "$group/deadline" ] || exit ${goneExitCode}`;

/** A resource, and what undoes its change. */
export interface Entry {
  readonly resource: AnyResource;
  readonly undo: Undo;
}

export interface SaveRequest {
  readonly entries: readonly Entry[];
  /** The one that is about to be applied. */
  readonly next?: Entry | undefined;
  /** With a login check: the time from now until the host rolls back by itself. */
  readonly deadlineSeconds: number | undefined;
  /** What the host must still have: the directory of an interrupted run, or the deadline of this one. */
  readonly expects: 'nothing' | 'directory' | 'deadline';
}

/** It can be repeated. The copies are flushed, because the changes that follow survive a power failure too. */
export function saveScript(attempt: Attempt, { entries, next, deadlineSeconds, expects }: SaveRequest): Script {
  const program = lines(defineProgram(attempt), sh`group=$1`, sh`"$2"`);
  const written = ['entries', 'applied', 'restore', ...entries.map((entry) => entryName(attempt, entry))];
  const setsDeadline = deadlineSeconds !== undefined;
  return groupScript(
    attempt,
    defineStore(),
    expects === 'nothing'
      ? sh`${createBackupRoot} && { [ -d "$group" ] || mkdir -p "$group"; } && lock_group || exit`
      : lockIfPresent,
    expects === 'deadline' ? assertWatched : sh``,
    ...entries.map((entry) => saveEntry(attempt, entry)),
    next === undefined ? sh`` : sh`mark_applied ${entryName(attempt, next)} || exit`,
    setsDeadline ? sh`write_file "$group/restore" ${program.text} || exit` : sh``,
    sh`(cd "$group" && exec find ${written} -type f -exec sync {} + 2>/dev/null) || :`,
    setsDeadline ? sh`set_deadline ${scaledTimeout(deadlineSeconds)} || exit` : sh``,
    setsDeadline && expects !== 'deadline' ? sh`start_watcher` : sh``,
  );
}

/**
 * A service or a setting has one previous state. A file gets an entry in each run, because somebody may have edited it
 * since the last one. They are undone in turn.
 */
export function entryName({ token }: Attempt, { resource, undo }: Entry): string {
  const name = shortHash(
    resource.kind,
    resource.id,
    undo.isRunning === undefined ? (resource.evidence?.digest ?? '') : '',
  );
  const savesFiles = restorablePaths(resource).length > 0 || (undo.ownPaths ?? undo.paths) !== undefined;
  return savesFiles ? `${name}-${token}` : name;
}

const defineSnapshot = ({ snapshot = sh`:` }: Undo): Script => sh`snapshot() {
${snapshot}
}`;

export const ownerKey = ({ kind, id }: AnyResource): string => shortHash(kind, id);

const copyDir = (path: string): Script => sh`"$saved"/${shortHash(path)}`;

function saveEntry(attempt: Attempt, entry: Entry): Script {
  const { resource, undo } = entry;
  const ownPaths = restorablePaths(resource);
  const paths = [...(undo.ownPaths ?? ownPaths), ...(undo.paths ?? [])];
  const stamps = ownPaths.length === 0 ? [] : [stampPath(resource)];
  const records = [...stamps, ...(undo.records ?? [])];

  // Until the records are restored too, the stamp shows a service that it has not loaded the restored file.
  const restoreOwn = lines(
    ...stamps.map((stamp) => sh`touch -c ${statePath(stamp)}`),
    paths.length === 0 ? sh`` : sh`: >"$group/restored"`,
  );
  const restoreAll = (list: readonly string[]): readonly Script[] =>
    list.toReversed().map((path) => sh`${restorePath(path, copyDir(path))} >/dev/null || failed=1`);
  const script = lines(
    defineStep('revert', [runUndo(undo.revert), restoreOwn, ...restoreAll(paths)]),
    defineStep('load', [runUndo(undo.load)]),
    defineStep('finish', restoreAll(records)),
  );

  const owner = [ownerKey(resource), attempt.place, attempt.role.replace(/\s/g, ' ')].join(' ');
  return lines(
    defineSnapshot(undo),
    sh`add_entry ${entryName(attempt, entry)} ${script.text} ${owner} || exit`,
    undo.isRunning === undefined ? sh`` : sh`record_loader ${shortHash(undo.load?.text ?? '')} || exit`,
    ...[...paths, ...records].map((path) => sh`${savePath(path, copyDir(path))} || exit`),
  );
}

const runUndo = (script: Script | undefined): Script =>
  script === undefined ? sh`` : lines(sh`(`, script, sh`) || failed=1`);

const defineStep = (name: string, steps: readonly Script[]): Script =>
  lines(sh`${name}() {`, sh`failed=`, ...steps, sh`[ -z "$failed" ]`, sh`}`);

/** Precedes each command of a change, which nothing would undo once the host has rolled back by itself. */
export const deadlineGuard = ({ name }: Attempt): Script =>
  sh`[ -e ${statePath(`${backupRoot}/${name}/deadline`)} ] || { echo 'no new login was confirmed in time' >&2; exit 125; }`;

/** Ends the watcher. The new login runs it, which proves that it has reached the same host with the same rights. */
export const confirmScript = (attempt: Attempt): Script =>
  groupScript(attempt, lockIfPresent, assertWatched, sh`rm "$group/deadline"`);

export interface DiscardRequest {
  /** The entries to remove. Undefined removes the whole state, if no other group has changes in it. */
  readonly names: readonly string[] | undefined;
  /** The services that stay in the state, but that a rollback must no longer stop. */
  readonly started: readonly Entry[];
  /** The saved paths that are kept as copies. */
  readonly toKeep: readonly { readonly name: string; readonly path: string }[];
}

/** It can be repeated. */
export function discardScript(attempt: Attempt, { names, started, toKeep }: DiscardRequest): Script {
  const renew = (entry: Entry): Script =>
    lines(defineSnapshot(entry.undo), sh`renew_snapshot ${entryName(attempt, entry)} || exit`);
  return groupScript(
    attempt,
    sh`lock_group || exit 0`,
    ...toKeep.map(({ name, path }) => sh`keep_copy "$group"/${`${name}/${shortHash(path)}/item`} ${path} || exit`),
    printKept,
    names === undefined ? sh`discard_group` : lines(defineStore(), ...started.map(renew), sh`remove_entries ${names}`),
  );
}

/**
 * The output is held back until the end, so that a lost connection cannot fail a step.
 * @param mayHaveLoaded - the entries of the services that may have loaded a change without being told to by the group
 */
export const restoreScript = (attempt: Attempt, mayHaveLoaded: readonly string[]): Script =>
  groupScript(
    attempt,
    sh`trap '' HUP PIPE`,
    lockIfPresent,
    ...mayHaveLoaded.map((name) => sh`[ ! -d "$group"/${name} ] || true >"$group"/${name}/applied`),
    sh`output=$(roll_back 2>&1) && status=0 || status=1
${printKept}
[ "$status" = 0 ] || printf '%s\n' "$output"
exit "$status"`,
  );
