// The state on a host that links a change to its handlers. See "Handlers" in docs/internals.md.

import { createHash } from 'node:crypto';
import { sh } from '../../script/sh.ts';
import type { AnyResource, Watch, Writer } from '../contract.ts';
import { saveFiles } from './rollback.ts';

const stampDir = '/var/lib/konverge/changes';

export const shortHash = (...parts: readonly string[]): string =>
  createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 32);

/** Identifies a resource across runs. Two roles may give their commands the same id, so the probe counts too. */
export function resourceKey({ kind, id, evidence, probe }: AnyResource): string {
  const hasFreeId = evidence === undefined || kind === 'command' || kind === 'output';
  return shortHash(kind, id, hasFreeId ? (probe.key ?? probe.script.text) : '');
}

/** The file that gets a new random content before each change of a watched resource. */
export const stampPath = (resource: AnyResource): string => `${stampDir}/${resourceKey(resource)}`;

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
