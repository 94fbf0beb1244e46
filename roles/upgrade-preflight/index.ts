import { type Context, defineRole, type HostHandle } from '../../lib/index.ts';
import {
  type ClusterVersions,
  clusterVersionsProbe,
  controlPlaneTarget,
  defaultEtcdDataDir,
  defineStackedEtcdctl,
  drainPreviewProbe,
  etcdStateProbe,
  etcdTopology,
  findEtcdProblems,
  findHealthyControlPlane,
  hostApiServer,
  listControlPlanes,
  stackedEtcdDataDir,
} from '../../lib/kubernetes/internal.ts';
import { type Complaint, refuse } from '../preflight/complaint.ts';
import { apiComplaints, clusterComplaints, deprecatedApis, storeComplaints } from './cluster-checks.ts';
import { hostComplaints, hostSide } from './host-checks.ts';
import { type UpgradePreflightVars, upgradePreflightVars } from './vars.ts';

/** Changes nothing. Refuses an upgrade that would fail half-way or cannot be, with everything that is wrong at once. */
export const upgradePreflight = defineRole({ name: 'upgrade-preflight', vars: upgradePreflightVars, run: look });

async function look(context: Context, vars: UpgradePreflightVars): Promise<void> {
  const own = hostComplaints(await context.read(hostSide(stackedEtcdDataDir(vars) ?? defaultEtcdDataDir)), vars);
  refuse([...own, ...(await ofCluster(context, vars))]);
}

/** Each host answers for its Node, each control plane for its own API server, the first healthy one for the cluster. */
async function ofCluster(context: Context, vars: UpgradePreflightVars): Promise<readonly Complaint[]> {
  const { host, inventory, read } = context;
  const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
  const speaker = await findHealthyControlPlane(context, vars);
  if (speaker === undefined) {
    return [
      {
        what: 'no control plane with a ready API server can be reached',
        fix: 'an upgrade begins with a healthy cluster: npx konverge verify says what is wrong with it',
      },
    ];
  }
  const running = await speaker.read(clusterVersionsProbe(hostApiServer(speaker.host, vars)));
  const ofPods = await ofNode(context, speaker, running, vars);
  if (!controlPlanes.some(({ name }) => name === host.name)) return ofPods;
  const isSpeaker = speaker.host.name === host.name;
  return [
    ...ofPods,
    ...(isSpeaker ? clusterComplaints(running, controlPlanes, vars) : []),
    ...(isSpeaker && etcdTopology(vars) === 'stacked' ? await ofEtcd(context, vars) : []),
    ...apiComplaints(await read(deprecatedApis(hostApiServer(host, vars))), running, vars.version),
  ];
}

/** A Node whose kubelet will be upgraded is drained before: nobody wants to learn half-way what that would end. */
async function ofNode(
  { host, note }: Context,
  speaker: HostHandle,
  { nodes }: ClusterVersions,
  vars: UpgradePreflightVars,
): Promise<readonly Complaint[]> {
  const version = nodes.find(({ name }) => name === host.name)?.version;
  if (version === undefined || version === vars.version) return [];
  const { alone, closed } = await speaker.read(drainPreviewProbe(host.name, hostApiServer(speaker.host, vars)));
  // No reason to refuse: some storage drivers open theirs when the Node is cordoned.
  if (closed.length > 0) {
    note(
      `${closed.join(', ')}: no pod of ${host.name} may go now by this PodDisruptionBudget. Its drain will wait for that`,
    );
  }
  if (vars.evenAlone || alone.length === 0) return [];
  return [
    {
      what: `the upgrade would end pods of ${host.name} that nothing makes anew: ${alone.join(', ')}`,
      fix: 'delete them, or give them a Deployment; or set drain.evenAlone: true',
    },
  ];
}

/** One member at a time stops: the others must be whole. */
async function ofEtcd(context: Context, vars: UpgradePreflightVars): Promise<readonly Complaint[]> {
  const view = await context.read(etcdStateProbe(defineStackedEtcdctl(controlPlaneTarget(context, vars))));
  const findings = findEtcdProblems(view, listControlPlanes(context.inventory, vars.controlPlaneGroup));
  const fix = 'an upgrade stops one member after the other: etcd must be whole before';
  return [...findings.map((what) => ({ what, fix })), ...storeComplaints(view, vars)];
}

export { upgradePreflightVars } from './vars.ts';
