import {
  chooseRestoreId,
  formatRestoreMarker,
  type RestoreRecord,
  restoreRecordProbe,
} from '../../kube/backup/restore-marker.ts';
import { restoreMarker } from '../../kube/paths.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import { type AnyResource, type Context, file } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import type { RestoreVars } from './vars.ts';

/** Returns the ID in this host's marker file, or the ID of the new restore if there is none. */
export async function readRestoreId({ read }: Context, { id }: RestoreVars): Promise<string> {
  return (await read(restoreRecordProbe))?.id ?? id;
}

/** Returns the ID of the restore, and the unfinished one that it replaces, if any. */
export async function findRestore(
  context: Context,
  vars: RestoreVars,
): Promise<{ readonly id: string; readonly replaced: RestoreRecord | undefined }> {
  const hosts = context.inventory.filter(
    ({ name, groups }) =>
      groups.includes(vars.controlPlaneGroup) || vars.members.some((member) => member.name === name),
  );
  const results = await queryHosts(context, hosts, (handle) => handle.read(restoreRecordProbe));
  const records = results.flatMap(({ answer }) => answer ?? []);
  // A new ID is the time of the run, which a saved plan must not depend on.
  const id = chooseRestoreId(records, context.check ? { ...vars, id: 'TIME' } : vars);
  return { id, replaced: records.find((record) => record.id !== id) };
}

export const restoreRecorded = (vars: RestoreVars, id: string): AnyResource =>
  file(restoreMarker, { ...rootFile, content: formatRestoreMarker({ ...vars, id }) });
