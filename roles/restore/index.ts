import { dnsSpread } from '../../kube/api/dns-spread.ts';
import { defineKubectl } from '../../kube/api/kubectl.ts';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { publishAuthorities } from '../../kube/certificates/authorities.ts';
import { hostApiServer, isActingNode } from '../../kube/control-plane/nodes.ts';
import { controlPlaneStopped, staticPodsStarted } from '../../kube/control-plane/stop.ts';
import { replaceMemberMarker, restoreMarker } from '../../kube/paths.ts';
import { absent, type Context, defineRole, output, sh } from '../../lib/index.ts';
import { refuseNewerBackup } from './backup-file.ts';
import { checkBackupKeys, installBackupKeys, rewriteRestoredSecrets } from './encryption.ts';
import { recreateMisrecordedPods } from './pod-addresses.ts';
import {
  dataSwapped,
  etcdStarted,
  isFromCaHistory,
  memberHealthy,
  previousDataFolder,
  readRestoreId,
  recordRestore,
  stagedSnapshot,
} from './stage.ts';
import { type RestoreVars, restoreVars } from './vars.ts';

/**
 * Runs one step of a restore. Every step can be interrupted and repeated: progress is recorded on the host, and the
 * data directory is swapped only once per restore.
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
    await checkBackupKeys(context, vars);
    const id = await recordRestore(context, vars);
    if (isMember(context, vars))
      await context.ensure(stagedSnapshot(context.host, vars, id, await isFromCaHistory(context, vars)));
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
    await installBackupKeys(context, vars);
    await context.ensure(
      staticPodsStarted('the API server', ['kube-apiserver']),
      waitForApiServer(context.host.name, hostApiServer(context.host, vars)),
      staticPodsStarted('kube-controller-manager and kube-scheduler', ['kube-controller-manager', 'kube-scheduler']),
    );
  },

  // Clients that watched the API before the restore have cached objects that no longer exist.
  async refresh({ ensure }) {
    await ensure(output('restart the kubelet', { run: sh`systemctl restart kubelet.service`, parse: () => undefined }));
  },

  async finish(context, vars) {
    const id = await readRestoreId(context, vars);
    if (await isActingNode(context, vars)) {
      const api = hostApiServer(context.host, vars);
      if (await isFromCaHistory(context, vars)) await publishAuthorities(context, api);
      await recreateMisrecordedPods(context, api);
      const run = sh`${defineKubectl(api)}
k -n kube-system delete pods -l 'tier!=control-plane' --wait=false`;
      await context.ensure(output('restart the kube-system pods', { run, parse: () => undefined }));
    }
    await context.ensure(absent(replaceMemberMarker), absent(restoreMarker));
    if (!context.check && isMember(context, vars))
      context.note(
        `the previous etcd data is kept in ${previousDataFolder(vars, id)}: delete it after you have verified the cluster`,
      );
  },

  secrets: rewriteRestoredSecrets,

  // The replaced pods count for the anti-affinity rule until they are gone, so the new ones can start on one node.
  async dns(context, vars) {
    if (context.inventory.length < 2 || !(await isActingNode(context, vars))) return;
    if (context.check) context.note('if the new pods of CoreDNS start on one node, one of them will be rescheduled');
    else await context.ensure(dnsSpread(hostApiServer(context.host, vars)));
  },
};

export {
  resolveBackupFile,
  /** @deprecated Use `resolveBackupFile`. */ resolveBackupFile as backupAt,
} from './backup-file.ts';
export { restoreVars } from './vars.ts';
