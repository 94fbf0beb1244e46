// The state on a host that links a change to its handlers. See README.md.

import { hash } from 'node:crypto';
import { lastStampKey, listFormerStampKeys } from '../../migrations/handler-keys.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { rootStateDir, statePath, statePaths } from '../../script/state-dir.ts';
import type { AnyResource, Watch, Writer } from '../contract.ts';
import { traitsOf } from '../traits.ts';
import { saveFiles, saveFilesScript } from './rollback.ts';

const stampDir = `${rootStateDir}/changes`;

/** Takes a file's stamp while `stampDir` cannot be written. It lasts until the next boot, which restarts every unit. */
export const fallbackStampDir = '/run/konverge.changes';

export const shortHash = (...parts: readonly string[]): string => hash('sha256', parts.join('\0')).slice(0, 32);

/** Kind and id of such a resource name nothing on the host, so two roles may use them for different things. */
export const hasFreeId = (resource: AnyResource): boolean =>
  resource.evidence === undefined || (traitsOf(resource).hasFreeId === true && changedFiles(resource).length === 0);

/** Identifies a resource without a free id for all roles. */
export const resourceKey = ({ kind, id }: AnyResource): string => shortHash(kind, id, '');

/** A resource that has `watches`. */
export interface Handler extends Pick<AnyResource, 'kind' | 'id'> {
  /** Set if another role may have a different handler with this id. */
  readonly role?: string | undefined;
}

/** A copy such as `{ ...service(…) }` keeps this key, and no field of a custom resource has it. */
const triggersKey = Symbol('triggers');

interface Triggered {
  readonly [triggersKey]?: readonly AnyResource[];
}

/** Returns the field of a handler that reacts to more than its `watches`, as a service does to files. */
export const triggeredBy = (resources: readonly AnyResource[]): Triggered => ({ [triggersKey]: resources });

/** Lists the resources that a handler is declared to react to. */
export const triggersOf = (handler: AnyResource & Triggered): readonly AnyResource[] =>
  handler[triggersKey] ?? handler.watches?.map(({ resource }) => resource) ?? [];

/** Names the stamp that shows a handler each change of the resource. */
export const stampKey = (resource: AnyResource, handler: Handler): string =>
  hasFreeId(resource) ? shortHash(resource.kind, resource.id, handler.kind, handler.id) : resourceKey(resource);

export interface Stamp {
  readonly key: string;
  /** Set if it counts only on a host that has it. */
  readonly isOptional: boolean;
}

/** Lists all stamps that can show a handler a change of the resource. */
export const listStamps = (resource: AnyResource, handler: Handler): readonly Stamp[] => [
  { key: stampKey(resource, handler), isOptional: false },
  ...(hasFreeId(resource) ? listFormerStampKeys(resource, hasFreeId) : []).map((key) => ({ key, isOptional: true })),
];

/**
 * Names the stamp for the handlers that a run does not know, such as those of a role that `--tags` leaves out. Only the
 * probe tells that they watch the same resource. Every handler reads it, as the first of the former stamps.
 */
const sharedStampKey = (resource: AnyResource): string => lastStampKey(resource, hasFreeId);

/** Names the file that shows that a role's own handler has not run since the stamp was written. */
export const pendingMark = (key: string, role: string): string => `${key}.for-${shortHash(role)}`;

/** Prints the marks that all roles have for these stamps. */
export const printPendingMarks = (keys: readonly string[]): Script =>
  lines(
    ...keys.map(
      (key) =>
        sh`for path in ${statePath(stampPathOfKey(key))}.for-*; do [ ! -e "$path" ] || echo "\${path##*/}"; done`,
    ),
  );

export const stampPathOfKey = (key: string): string => `${stampDir}/${key}`;

/** The file that is written before each change of a resource without a free id, with a new random content if a watch asks for it. */
export const stampPath = (resource: AnyResource): string => stampPathOfKey(resourceKey(resource));

/** Returns the files whose modification times show a change of the resource. */
export const changedFiles = (resource: AnyResource): readonly string[] =>
  traitsOf(resource).needsStamp ? [] : (resource.evidence?.paths ?? []);

/**
 * Returns the script that precedes every change of a file, because a service of any role or later run may watch it. It
 * sets only the stamp's time, which tells this change from those of others. Its failure does not stop the write.
 */
export function touchStamp(resource: AnyResource): Script | undefined {
  if (changedFiles(resource).length === 0) return undefined;
  const key = resourceKey(resource);
  const touchIn = (dir: string): Script => {
    const [folder, stamp] = [statePath(dir), statePath(`${dir}/${key}`)];
    // Truncating an empty file sets its time too, and starts no process.
    return sh`{ { [ -d ${folder} ] || mkdir -p ${folder}; } && if [ -s ${stamp} ]; then touch ${stamp}; else true >${stamp}; fi; }`;
  };
  return sh`{ ${touchIn(stampDir)} || ${touchIn(fallbackStampDir)}; } 2>/dev/null`;
}

/** Does what the handlers of a resource need before it changes. It can be repeated. */
export async function prepareChange(
  host: Writer,
  { resource, stamp, backup }: Watch,
  handlers: readonly Handler[] = [],
): Promise<void> {
  if (backup) await saveFiles(host, resource);
  if (stamp) await host.run(writeStamps(resource, handlers), { what: 'record the change for its handlers' });
}

/** Returns the scripts that `prepareChange` runs, in order. */
export function listPrepareScripts(
  { resource, stamp, backup }: Watch,
  handlers: readonly Handler[],
): readonly Script[] {
  const save = backup ? saveFilesScript(resource) : undefined;
  return [...(save === undefined ? [] : [save]), ...(stamp ? [writeStamps(resource, handlers)] : [])];
}

function writeStamps(resource: AnyResource, handlers: readonly Handler[]): Script {
  const keys = hasFreeId(resource)
    ? [sharedStampKey(resource), ...handlers.flatMap((handler) => listFiles(resource, handler))]
    : [resourceKey(resource)];
  return sh`{ [ -d ${statePath(stampDir)} ] || mkdir -p ${statePath(stampDir)}; } && change=$(cat /proc/sys/kernel/random/uuid) || exit
for stamp in ${statePaths([...new Set(keys)].map(stampPathOfKey))}; do
  echo "$change" >"$stamp.new" && mv -f "$stamp.new" "$stamp" || exit
done`;
}

function listFiles(resource: AnyResource, handler: Handler): readonly string[] {
  const key = stampKey(resource, handler);
  return handler.role === undefined ? [key] : [key, pendingMark(key, handler.role)];
}

/** Gives another handler the content and time of a stamp. */
export function copyStamp(fromKey: string, toKey: string): Script {
  const [from, to] = [statePath(stampPathOfKey(fromKey)), statePath(stampPathOfKey(toKey))];
  return sh`cp -p ${from} ${to}.new && mv -f ${to}.new ${to} || exit`;
}
