import { markerDir } from '../../kube/paths.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import { type Context, file, type Probe, refused, sh } from '../../lib/index.ts';
import type { RestoreVars } from './vars.ts';

/** Exists while a restore is in progress. Contains the restore's ID and the sha256 of the backup. */
export const restoreMarker = `${markerDir}/restore.unfinished`;

const markerProbe: Probe<{ readonly id: string; readonly sha256: string } | undefined> = {
  script: sh`cat ${restoreMarker} 2>/dev/null; exit 0`,
  parse(out) {
    const [id, sha256] = out.toString('utf8').trim().split(' ');
    return id && sha256 ? { id, sha256 } : undefined;
  },
};

/** Returns the ID in this host's marker file, or the ID of the new restore if there is none. */
export async function readRestoreId({ read }: Context, { id }: RestoreVars): Promise<string> {
  return (await read(markerProbe))?.id ?? id;
}

/**
 * Writes the marker file and returns the restore's ID. An interrupted restore found on any host is resumed.
 * @throws Refused if a restore from a different backup was interrupted
 */
export async function recordRestore(context: Context, vars: RestoreVars): Promise<string> {
  const hosts = context.inventory.filter(
    ({ name, groups }) =>
      groups.includes(vars.controlPlaneGroup) || vars.members.some((member) => member.name === name),
  );
  const results = await queryHosts(context, hosts, (handle) => handle.read(markerProbe));
  const interrupted = results.find(({ answer }) => answer !== undefined)?.answer;
  if (interrupted !== undefined && interrupted.sha256 !== vars.sha256) {
    throw refused('an interrupted restore from a different backup must be finished first', {
      fix: `run npx konverge restore --from FILE with that backup (sha256 ${interrupted.sha256}), then restore this one`,
    });
  }
  const id = interrupted?.id ?? vars.id;
  await context.ensure(file(restoreMarker, { content: `${id} ${vars.sha256}\n` }));
  return id;
}
