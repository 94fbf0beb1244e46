import { type Context, file, type Probe, refused, sh } from '../../lib/index.ts';
import { ifReachable, markerDir, tryConnect } from '../../lib/kubernetes/internal.ts';
import type { RestoreVars } from './vars.ts';

/** There while a restore has begun and not ended: its id, and the sha256 of the backup. */
export const restoreMarker = `${markerDir}/restore.unfinished`;

interface Begun {
  readonly id: string;
  readonly sha256: string;
}

const begun: Probe<Begun | undefined> = {
  script: sh`cat ${restoreMarker} 2>/dev/null; exit 0`,
  parse(out) {
    const [id, sha256] = out.toString('utf8').trim().split(' ');
    return id && sha256 ? { id, sha256 } : undefined;
  },
};

/** The restore that is under way by the note on this host, or the one that begins. */
export async function readRestoreId({ read }: Context, { id }: RestoreVars): Promise<string> {
  return (await read(begun))?.id ?? id;
}

/**
 * Afterwards this host says which restore it is in: the one that any host has begun, else a new one.
 * @throws Refused when one from another backup was broken off
 */
export async function recordRestore(context: Context, vars: RestoreVars): Promise<string> {
  const hosts = context.inventory.filter(
    ({ name, groups }) =>
      groups.includes(vars.controlPlaneGroup) || vars.members.some((member) => member.name === name),
  );
  const notes = await Promise.all(
    hosts.map(async ({ name }) => {
      const reach = await tryConnect(context, name);
      return reach && ifReachable(() => reach.read(begun));
    }),
  );
  const earlier = notes.find((note) => note !== undefined);
  if (earlier !== undefined && earlier.sha256 !== vars.sha256) {
    throw refused('a restore from another backup was begun and has not ended', {
      fix: `run it again with --from that backup (its sha256 is ${earlier.sha256}); then restore this one`,
    });
  }
  const id = earlier?.id ?? vars.id;
  await context.ensure(file(restoreMarker, { content: `${id} ${vars.sha256}\n` }));
  return id;
}
