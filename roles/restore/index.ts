import { absent, type Context, defineRole, output, sh } from '../../lib/index.ts';
import {
  defineKubectl,
  findHealthyControlPlane,
  hostApiServer,
  waitForApiServer,
} from '../../lib/kubernetes/internal.ts';
import { refuseNewerBackup } from './backup-file.ts';
import { readRestoreId, recordRestore, restoreMarker } from './marker.ts';
import { previousDataFolder, stagedSnapshot } from './stage.ts';
import { controlPlaneStopped, staticPodsStarted } from './stop.ts';
import { dataSwapped, etcdStarted, memberHealthy } from './swap.ts';
import { type RestoreVars, restoreVars } from './vars.ts';

/**
 * One step of putting a backup back. Each can be broken off anywhere and made again: what is done is seen on the host, and the data
 * are exchanged once in a restore, however often it is run.
 */
export const restore = defineRole({
  name: 'restore',
  vars: restoreVars,
  run: (context, vars) => steps[vars.step](context, vars),
});

type Step = (context: Context, vars: RestoreVars) => Promise<void>;

const isMember = ({ host }: Context, { members }: RestoreVars): boolean =>
  members.some(({ name }) => name === host.name);

const steps: Readonly<Record<RestoreVars['step'], Step>> = {
  async stage(context, vars) {
    await refuseNewerBackup(vars.from);
    const id = await recordRestore(context, vars);
    if (isMember(context, vars)) await context.ensure(stagedSnapshot(context.host, vars, id));
  },

  async stop(context, vars) {
    await context.ensure(controlPlaneStopped(vars));
  },

  async swap(context, vars) {
    const id = await readRestoreId(context, vars);
    const start = vars.external ? etcdStarted : staticPodsStarted('etcd', ['etcd']);
    await context.ensure(dataSwapped(vars, id), start, memberHealthy(context.host, vars));
  },

  async serve(context, vars) {
    await context.ensure(
      staticPodsStarted('API server', ['kube-apiserver']),
      waitForApiServer(context.host.name, hostApiServer(context.host, vars)),
      staticPodsStarted('controllers', ['kube-controller-manager', 'kube-scheduler']),
    );
  },

  // What has watched the API before knows of things that never were.
  async refresh({ ensure }) {
    await ensure(output('kubelet begins anew', { run: sh`systemctl restart kubelet.service`, parse: () => undefined }));
  },

  async finish(context, vars) {
    const id = await readRestoreId(context, vars);
    const speaker = await findHealthyControlPlane(context, vars);
    if (speaker?.host.name === context.host.name) {
      const run = sh`${defineKubectl(hostApiServer(context.host, vars))}
k -n kube-system delete pods -l 'tier!=control-plane' --wait=false`;
      await context.ensure(output('pods of kube-system begin anew', { run, parse: () => undefined }));
    }
    await context.ensure(absent(restoreMarker));
    if (!context.check && isMember(context, vars))
      context.note(`the old data are in ${previousDataFolder(vars, id)}: delete them when all is well`);
  },
};

// Exported by earlier releases.
export {
  resolveBackupFile,
  /** @deprecated Use `resolveBackupFile`. */
  resolveBackupFile as backupAt,
} from './backup-at.ts';
export { restoreVars } from './vars.ts';
