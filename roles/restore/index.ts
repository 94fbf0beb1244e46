import { dnsSpread, plannedDnsSpread } from '../../kube/api/dns-spread.ts';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { publishAuthorities } from '../../kube/certificates/authorities.ts';
import { hostApiServer, isActingNode } from '../../kube/control-plane/nodes.ts';
import { controlPlaneStopped, staticPodsStarted } from '../../kube/control-plane/stop.ts';
import { initialEnv } from '../../kube/etcd/external/paths.ts';
import { replaceMemberMarker, restoreMarker } from '../../kube/paths.ts';
import { type AnyResource, absent, type Context, defineRole, output, sh } from '../../lib/index.ts';
import { planned, withinSummary } from '../../lib/internal.ts';
import { refuseNewerBackup } from './backup-file.ts';
import { checkBackupKeys, installBackupKeys, rewriteRestoredSecrets } from './encryption.ts';
import { recreateMisrecordedPods } from './pod-addresses.ts';
import { findRestore, readRestoreId, restoreRecorded } from './progress.ts';
import {
  dataSwapped,
  etcdStarted,
  isFromCaHistory,
  memberHealthy,
  previousDataFolder,
  stagedSnapshot,
  workFolder,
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

async function stageSnapshot(context: Context, vars: RestoreVars, id: string): Promise<void> {
  if (isMember(context, vars))
    await context.ensure(stagedSnapshot(context.host, vars, id, await isFromCaHistory(context, vars)));
}

/** A dry run has stopped nothing, so it would find nothing to start. */
const afterStop = ({ check }: Context, start: AnyResource, path: string): AnyResource =>
  check ? planned(start.kind, start.id, [{ path }]) : start;

/** The restored ConfigMaps may have an earlier CA, which a dry run cannot see. */
async function publishCurrentAuthorities(context: Context, api: ApiServer): Promise<void> {
  const summary = { kind: 'restore', id: 'published CAs' };
  const changes = [{ path: 'update the ConfigMaps that have the CAs', dependsOn: 'the restored data' }];
  if (context.check) await context.ensure(planned(summary.kind, summary.id, changes));
  else await withinSummary(summary, () => publishAuthorities(context, api));
}

const steps: Readonly<Record<RestoreVars['step'], Step>> = {
  async stage(context, vars) {
    await refuseNewerBackup(vars.from);
    await checkBackupKeys(context, vars);
    const { id, replaced } = await findRestore(context, vars);
    await stageSnapshot(context, vars, id);
    if (replaced !== undefined)
      context.note(
        `this replaces the unfinished restore ${replaced.id}, which has another backup or other members; the data that it has set aside is kept`,
      );
  },

  async stop(context, vars) {
    const { id } = await findRestore(context, vars);
    // If another run has done the step stage, its ID is not recorded.
    if (!context.check) await stageSnapshot(context, vars, id);
    await context.ensure(restoreRecorded(vars, id), controlPlaneStopped(vars));
  },

  async swap(context, vars) {
    // A dry run has not replaced the marker of another restore.
    const id = context.check ? (await findRestore(context, vars)).id : await readRestoreId(context, vars);
    const start = vars.external ? etcdStarted : staticPodsStarted('etcd', ['etcd']);
    await context.ensure(dataSwapped(vars, id), afterStop(context, start, 'start etcd'));
    // On its own, because each probe of a stopped member would wait for its timeout.
    await context.ensure(memberHealthy(context.host, vars));
  },

  async serve(context, vars) {
    await installBackupKeys(context, vars);
    const start = (what: string, pods: readonly string[]): AnyResource =>
      afterStop(context, staticPodsStarted(what, pods), `start ${what}`);
    await context.ensure(
      start('the API server', ['kube-apiserver']),
      waitForApiServer(context.host.name, hostApiServer(context.host, vars)),
      start('kube-controller-manager and kube-scheduler', ['kube-controller-manager', 'kube-scheduler']),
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
      if (await isFromCaHistory(context, vars)) await publishCurrentAuthorities(context, api);
      await recreateMisrecordedPods(context, api);
      const run = sh`${defineKubectl(api)}
k -n kube-system delete pods -l 'tier!=control-plane' --wait=false`;
      await context.ensure(output('restart the kube-system pods', { run, parse: () => undefined }));
    }
    await context.ensure(
      absent(workFolder, { recursive: true }),
      vars.external && absent(initialEnv),
      absent(replaceMemberMarker),
      absent(restoreMarker),
    );
    if (!context.check && isMember(context, vars))
      context.note(
        `the previous etcd data is kept in ${previousDataFolder(vars, id)}: delete it after you have verified the cluster`,
      );
  },

  secrets: rewriteRestoredSecrets,

  // The replaced pods count for the anti-affinity rule until they are gone, so the new ones can start on one node.
  async dns(context, vars) {
    if (context.inventory.length < 2 || !(await isActingNode(context, vars))) return;
    await context.ensure(context.check ? plannedDnsSpread(false) : dnsSpread(hostApiServer(context.host, vars)));
  },
};

export { resolveBackupFile } from './backup-file.ts';
