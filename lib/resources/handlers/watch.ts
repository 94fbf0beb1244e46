// The state on a host that links a change to its handlers. See "Handlers" in docs/internals.md.

import { hash } from 'node:crypto';
import { type Script, sh } from '../../script/sh.ts';
import type { AnyResource, Watch, Writer } from '../contract.ts';
import { saveFiles } from './rollback.ts';

const stampDir = '/var/lib/konverge/changes';

export const shortHash = (...parts: readonly string[]): string => hash('sha256', parts.join('\0')).slice(0, 32);

/** Identifies a resource across runs. Two roles may give their commands the same id, so the probe counts too. */
export function resourceKey({ kind, id, evidence, probe }: AnyResource): string {
  const hasFreeId = evidence === undefined || kind === 'command' || kind === 'output';
  return shortHash(kind, id, hasFreeId ? (probe.key ?? probe.script.text) : '');
}

/** The file that is written before each change of a resource, with a new random content if a watch asks for it. */
export const stampPath = (resource: AnyResource): string => `${stampDir}/${resourceKey(resource)}`;

/** A removed file has no modification time, and the digest of `edit` cannot cover its function. */
const stampOnlyKinds: ReadonlySet<string> = new Set(['absent', 'tree', 'edit']);

/** Returns the files whose modification times show a change of the resource. */
export const changedFiles = ({ kind, evidence }: AnyResource): readonly string[] =>
  stampOnlyKinds.has(kind) ? [] : (evidence?.paths ?? []);

/**
 * Returns the script that precedes every change of a file, because a service of any role or later run may watch it. It
 * sets only the stamp's time, which tells this change from those of others. It may fail, as it does without root.
 */
export const touchStamp = (resource: AnyResource): Script | undefined =>
  changedFiles(resource).length === 0
    ? undefined
    : sh`{ mkdir -p ${stampDir} && touch ${stampPath(resource)}; } 2>/dev/null`;

/** Does what the handlers of a resource need before it changes. It can be repeated. */
export async function prepareChange(host: Writer, { resource, stamp, backup }: Watch): Promise<void> {
  if (backup) await saveFiles(host, resource);
  if (!stamp) return;
  const path = stampPath(resource);
  await host.run(
    sh`mkdir -p ${stampDir} && cat /proc/sys/kernel/random/uuid >${path}.new && mv -f ${path}.new ${path}`,
    {
      what: 'record the change for its handlers',
    },
  );
}
