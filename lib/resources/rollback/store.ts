// The scripts that save, confirm, discard and roll back the changes of one `withRollback`. See README.md.

import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { statePath } from '../../script/state-dir.ts';
import { scaledTimeout } from '../../script/timeout.ts';
import type { AnyResource, Probe } from '../contract.ts';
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

const ownScript = (script: Script): Script => withQuery({ kind: 'rollback' }, { script }).script;

/** Reads whether an interrupted run has left changes that no check has confirmed. */
export const pendingProbe = (id: string): Probe<boolean> => ({
  script: ownScript(sh`[ ! -d ${statePath(rollbackDir(id))} ] || echo pending`),
  parse: (out) => out.includes('pending'),
});

/** The functions of the stored program. */
const defineProgram = (): Script => lines(defineCopies(), defineRestore());

const groupScript = (id: string, ...steps: readonly Script[]): Script =>
  ownScript(lines(defineProgram(), sh`group=${statePath(rollbackDir(id))}`, ...steps));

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
export function saveScript(id: string, { entries, next, deadlineSeconds, expects }: SaveRequest): Script {
  const program = lines(defineProgram(), sh`group=$1`, sh`"$2"`);
  const setsDeadline = deadlineSeconds !== undefined;
  return groupScript(
    id,
    defineStore(),
    expects === 'nothing' ? sh`${createBackupRoot} && mkdir -p "$group" && lock_group || exit` : lockIfPresent,
    expects === 'deadline' ? assertWatched : sh``,
    ...entries.map(saveEntry),
    next === undefined ? sh`` : sh`mark_applied ${entryName(next)} || exit`,
    setsDeadline ? sh`write_file "$group/restore" ${program.text} || exit` : sh``,
    sh`find "$group" -type f -exec sync {} + 2>/dev/null || :`,
    setsDeadline ? sh`set_deadline ${scaledTimeout(deadlineSeconds)} || exit` : sh``,
    setsDeadline && expects !== 'deadline' ? sh`start_watcher` : sh``,
  );
}

/** A service has one previous state. Every other resource gets an entry for each content, and they are undone in turn. */
const entryName = ({ resource, undo }: Entry): string =>
  shortHash(resource.kind, resource.id, undo.isRunning === undefined ? (resource.evidence?.digest ?? '') : '');

const copyDir = (path: string): Script => sh`"$saved"/${shortHash(path)}`;

function saveEntry(entry: Entry): Script {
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

  return lines(
    sh`snapshot() {
${undo.snapshot ?? sh`:`}
}`,
    sh`add_entry ${entryName(entry)} ${script.text} || exit`,
    ...[...paths, ...records].map((path) => sh`${savePath(path, copyDir(path))} || exit`),
  );
}

const runUndo = (script: Script | undefined): Script =>
  script === undefined ? sh`` : lines(sh`(`, script, sh`) || failed=1`);

const defineStep = (name: string, steps: readonly Script[]): Script =>
  lines(sh`${name}() {`, sh`failed=`, ...steps, sh`[ -z "$failed" ]`, sh`}`);

/** Precedes each command of a change, which nothing would undo once the host has rolled back by itself. */
export const deadlineGuard = (id: string): Script =>
  sh`[ -e ${statePath(`${rollbackDir(id)}/deadline`)} ] || { echo 'no new login was confirmed in time' >&2; exit 125; }`;

/** Ends the watcher. The new login runs it, which proves that it has reached the same host with the same rights. */
export const confirmScript = (id: string): Script =>
  groupScript(id, lockIfPresent, assertWatched, sh`rm "$group/deadline"`);

export const discardScript = (id: string): Script => groupScript(id, sh`! lock_group || discard_group`);

/** Discards the state unless one of its services was running. */
export const discardFirstInstallationScript = (id: string): Script =>
  groupScript(id, sh`! lock_group || grep -qsE '^ActiveState=(active|reloading)$' "$group"/*/state || discard_group`);

/** The output is held back until the end, so that a lost connection cannot fail a step. */
export const restoreScript = (id: string): Script =>
  groupScript(
    id,
    sh`trap '' HUP PIPE`,
    lockIfPresent,
    sh`output=$(roll_back 2>&1) && exit
printf '%s\n' "$output"
exit 1`,
  );
