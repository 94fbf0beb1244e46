// The last steps of the commands that maintain a running cluster.

import { rolledPastDownNodes } from '../../../kube/api/stalled-rollout.ts';
import { findHealthyControlPlane, hostApiServer } from '../../../kube/control-plane/nodes.ts';
import { clusterVersionsProbe } from '../../../kube/upgrade/versions.ts';
import { type Cluster, type Context, type Step, tasks } from '../../../lib/index.ts';
import { abbreviateNames } from '../../../lib/internal.ts';
import { getWaitSeconds, verifyWorkloads } from '../../../roles/verify/internal.ts';
import { buildWorkloadVars } from '../../core/settings.ts';
import { type ClusterHost, isNode, isWorker } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';

type Command = 'upgrade' | 'patch' | 'renew';

const omittedWork: Readonly<Record<Command, (vars: ClusterVars) => string>> = {
  upgrade: ({ versions }) => `the upgrade to Kubernetes ${versions.kubernetes} and containerd ${versions.containerd}`,
  patch: () => 'the operating system updates and any reboot',
  renew: () => "the check of the kubelet's certificate",
};

/**
 * Returns the steps that end a command. Run them on all nodes; the first selected one acts. They note what the workers
 * outside `--limit` still need. After `upgrade` and `patch`, they also check that the workloads of the drained Nodes
 * have recovered, or in check mode say which would be interrupted.
 */
export function closingSteps(
  { all, isSelected = () => true }: Pick<Cluster<string, ClusterVars>, 'all' | 'isSelected'>,
  command: Command,
): readonly Step<ClusterVars>[] {
  const nodes = all.hosts.filter(isNode);
  const actor = nodes.find(({ name }) => isSelected(name));
  const skipped = nodes.filter((host) => isWorker(host) && !isSelected(host.name)).map(({ name }) => name);
  const when = ({ name }: ClusterHost): boolean => name === actor?.name;
  const steps: Step<ClusterVars>[] = [];
  if (skipped.length > 0) {
    const run = async (context: Context, vars: ClusterVars): Promise<void> => {
      const waiting = command === 'upgrade' ? await closeUpgrade(context, vars, skipped) : skipped;
      if (waiting.length === 0) return;
      context.note(
        `--limit leaves out ${abbreviateNames(waiting)}, so this run omits ${omittedWork[command](vars)} there: run npx konverge ${command} again when ${waiting.length === 1 ? 'it is' : 'they are'} available`,
      );
    };
    steps.push(tasks<ClusterVars>('skipped-workers', run, { when }));
  }
  if (command !== 'renew') {
    const toVars = ({ vars }: ClusterHost) => ({
      ...accessOf(vars),
      ...buildWorkloadVars(vars),
      seconds: getWaitSeconds(vars.verify, false),
    });
    steps.push(verifyWorkloads.for(toVars).when(when).tagged('verify'));
  }
  return steps;
}

const accessOf = ({ cluster }: ClusterVars) => ({ controlPlaneGroup: 'controlPlane', apiPort: cluster.apiPort });

/** Finishes kube-proxy's rollout without the skipped workers, and returns those that are down or outdated. */
async function closeUpgrade(
  context: Context,
  vars: ClusterVars,
  skipped: readonly string[],
): Promise<readonly string[]> {
  const access = accessOf(vars);
  const via = await findHealthyControlPlane(context, access);
  if (via === undefined) return skipped;
  const api = hostApiServer(via.host, access);
  const { nodes } = await via.read(clusterVersionsProbe(api));
  // A worker that lost power just before the run may still have been Ready when the rollout began.
  if (nodes.some(({ ready }) => !ready))
    await via.ensure(
      rolledPastDownNodes({ namespace: 'kube-system', names: ['kube-proxy'], seconds: 300, check: context.check }, api),
    );
  const upgraded = nodes.filter(({ ready, version }) => ready && version === vars.versions.kubernetes);
  const names = new Set(upgraded.map(({ name }) => name));
  return skipped.filter((name) => !names.has(name));
}
