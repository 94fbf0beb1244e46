import { waitForApiServer } from '../../kube/api/waits.ts';
import {
  findInitCandidate,
  hostApiServer,
  isHealthyControlPlane,
  readKubeadmState,
} from '../../kube/control-plane/nodes.ts';
import { recoverStaticPods } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { awaitsRepair } from '../../kube/drift/node-state.ts';
import { waitForEndpointOpen, waitForEndpointReady } from '../../kube/endpoint/readiness.ts';
import { withRunningVersion } from '../../kube/kubeadm/defaults.ts';
import { resetHost } from '../../kube/kubeadm/reset.ts';
import { mayServeEndpoint, startStaticPods } from '../../kube/static-pods/index.ts';
import { type Context, defineRole, refused } from '../../lib/index.ts';
import { decideInit, type InitDecision } from './decide-init.ts';
import { checkEndpointReachable, usesLoadBalancer } from './endpoint-check.ts';
import { writeInitFiles } from './files.ts';
import { initConfig, initializedCluster } from './init-resource.ts';
import { observeCluster } from './observe.ts';
import { checkVars, type KubeadmInitVars, kubeadmInitVars } from './vars.ts';

/**
 * Initializes the cluster if none exists. Run it on all control-plane nodes with `serial: 1`; only the first one that
 * has not failed in this run executes `kubeadm init`.
 */
export const kubeadmInit = defineRole({
  name: 'kubeadm-init',
  vars: kubeadmInitVars,
  refuse: checkVars,
  run: async (context, vars) => startCluster(context, await withRunningVersion(context, vars)),
});

/** Initializes the cluster on this node, resumes an interrupted init, or does nothing. */
async function startCluster(context: Context, vars: KubeadmInitVars): Promise<void> {
  if (awaitsRepair(context)) return;

  const local = await readKubeadmState(context, vars);
  if (local.api === 'failing' && !local.initUnfinished) await recoverStaticPods(context, vars);

  const mayStart = local.initUnfinished || context.host.name === findInitCandidate(context, vars);
  if (!mayStart || isHealthyControlPlane(local)) return;

  const decision = decideInit(await observeCluster(context, vars, local));
  switch (decision.action) {
    case 'nothing':
      return;
    case 'refuse':
      throw refused(decision.reason, { fix: decision.fix });
    case 'wait':
      return waitAndRetry(context, vars, decision.reason);
    default:
      // That no cluster exists is no longer true at the end of a real run.
      if (context.check || decision.action !== 'init')
        context.note(`${decision.action.replaceAll('-', ' ')}: ${decision.reason}`);
      return runInit(context, vars, decision.action);
  }
}

async function runInit(context: Context, vars: KubeadmInitVars, action: InitDecision['action']): Promise<void> {
  const { name, address } = context.host;
  const api = hostApiServer(context.host, vars);
  const config = initConfig(context, vars);
  const resume = action === 'resume';

  // Some external load balancers accept no connection until they have a healthy backend.
  if (usesLoadBalancer(context.host, vars) && vars.endpointMode !== 'external')
    await context.ensure(waitForEndpointOpen(vars));
  if (action === 'reset-and-init') await context.ensure(resetHost({ name, api }, vars, true));
  if (!resume && !mayServeEndpoint(vars)) await checkEndpointReachable(context, vars);

  await writeInitFiles(context, vars, resume);
  await context.ensure(initializedCluster({ name, address }, vars, config, resume));

  await context.ensure(waitForApiServer(name, api));
  await startStaticPods(context, vars);
  await context.ensure(waitForEndpointReady(vars));
}

async function waitAndRetry(context: Context, vars: KubeadmInitVars, reason: string): Promise<void> {
  context.note(`${reason}; waiting for it to start`);
  await context.ensure(waitForApiServer(context.host.name, hostApiServer(context.host, vars)));

  // The API server is ready now, so the recursion ends: the node is either healthy or has an unfinished init.
  if (!context.check) await startCluster(context, vars);
}
